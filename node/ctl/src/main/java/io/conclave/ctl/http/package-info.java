/** The HTTP client of the v2 commands and the operator's commands. */
package io.conclave.ctl.http;
