package io.conclave.ctl.v3.command;

import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import java.util.List;

/** The root of a tree of commands, which gives them their streams and their output format. */
public interface Program {
  Console console();

  Printer printer() throws Failure;

  /** A program that connects to a cluster, as etcdctl does and etcdutl does not. */
  interface Online extends Program {
    /** Returns the command line as it was typed. */
    List<String> words();

    GlobalFlags flags();

    /**
     * Returns the one client of the command. The first call may ask {@code prompts} for a password.
     */
    Client client(Console prompts) throws Failure;
  }
}
