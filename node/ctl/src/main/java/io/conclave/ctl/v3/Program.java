package io.conclave.ctl.v3;

import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;

/** The root of a tree of commands, which gives them their streams and their output format. */
sealed interface Program permits Root, Etcdutl {
  Console console();

  Printer printer() throws Failure;
}
