package io.conclave.junit.server;

import io.conclave.junit.bridge.Server;
import io.conclave.loopback.FreePort;
import io.conclave.node.ControlledMember;
import io.conclave.node.flags.StartRefused;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntPredicate;

/** Starts members in the server's class loader. The kit instantiates it by name. */
public final class MemberFactory implements Server.Factory {
  @Override
  public int freePort() {
    return FreePort.take();
  }

  @Override
  public Server start(List<String> flags, IntPredicate mayReach, Consumer<String> log) {
    CapturedLog.sendTo(log);
    try {
      return new StartedMember(
          ControlledMember.start(flags, address -> mayReach.test(portOf(address))));
    } catch (StartRefused refused) {
      throw new IllegalArgumentException(refused.getMessage(), refused.getCause());
    }
  }

  private static int portOf(String address) {
    return Integer.parseInt(address, address.lastIndexOf(':') + 1, address.length(), 10);
  }
}
