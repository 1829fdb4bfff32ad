/** The operator's commands, which diagnose, back up, import and compare clusters. */
package io.conclave.ctl.operator;
