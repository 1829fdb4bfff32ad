/** The decoding of the text files that users write, for the server and the command line. */
package io.conclave.text;
