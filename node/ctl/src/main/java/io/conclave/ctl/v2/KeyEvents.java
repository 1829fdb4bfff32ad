package io.conclave.ctl.v2;

import io.conclave.ctl.process.Failure;

/** A source of the changes of a key. */
@FunctionalInterface
interface KeyEvents {
  /** Waits for the next change. */
  KeyEvent next() throws Failure;
}
