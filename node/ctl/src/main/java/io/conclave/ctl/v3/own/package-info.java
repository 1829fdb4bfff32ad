/** Conclave's own commands. Start at {@code UndoCommand}. It may use the packages beside it. */
package io.conclave.ctl.v3.own;
