/** Reads the times that an operator types, and repeats them with their zone. */
package io.conclave.ctl.time;
