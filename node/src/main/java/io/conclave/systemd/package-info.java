/** What the server and the command line do differently in a unit of systemd. */
package io.conclave.systemd;
