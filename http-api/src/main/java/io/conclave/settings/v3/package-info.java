/** Reads the settings of the v3 API, which the flags, the server and the services share. */
package io.conclave.settings.v3;
