/** The v2 commands, and the choice between them and the v3 commands of the same name. */
package io.conclave.ctl.v2;
