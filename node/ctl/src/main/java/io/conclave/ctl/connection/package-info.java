/**
 * The connection settings, the JSON reader and the decoded diagnosis, which the commands of v2 and
 * v3 share.
 */
package io.conclave.ctl.connection;
