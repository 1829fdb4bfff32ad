/** The connection settings and the JSON reader that the commands of v2 and v3 share. */
package io.conclave.ctl.connection;
