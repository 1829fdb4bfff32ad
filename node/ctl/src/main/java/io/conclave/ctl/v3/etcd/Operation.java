package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.Message;

/** A command that can also be a line of {@code txn}. */
interface Operation<Q extends Message> {
  /** Returns the request for the parsed flags and arguments. */
  Q request(Console console) throws Failure;
}
