/** The reader of files with secrets, for the server and the command line. */
package io.conclave.secret;
