/** Fails tests whose members repair themselves unexpectedly. Start at {@code RepairCheck}. */
package io.conclave.repairs;
