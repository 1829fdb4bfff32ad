package io.conclave.testkit.torture;

import io.conclave.testkit.process.LaunchCommand;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** The server implementation that the members of a {@link TortureCluster} run. */
enum Server {
  CONCLAVE {
    @Override
    LaunchCommand command(int member, TorturePlan plan) throws IOException {
      List<String> flags = new ArrayList<>(plan.jvmFlags());
      flags.add(
          "-Dpekko.remote.artery.advanced.tcp.outbound-client-hostname="
              + PeerRelay.addressOf(member));
      if (plan.previous().isEmpty()) {
        return LaunchCommand.member(flags);
      }
      // Without the hold, founding or a replacement would raise the version beyond the older
      // members'.
      return plan.runsPrevious(member)
          ? LaunchCommand.member(plan.previous().get(), flags)
          : LaunchCommand.member(flags).under(List.of("env", "ETCD_HOLD_VERSION=true"));
    }
  },
  /** The etcd on the PATH, 3.4 or 3.5; its links can't be cut, its processes can be killed. */
  ETCD {
    @Override
    LaunchCommand command(int member, TorturePlan plan) {
      return new LaunchCommand(
          List.of(
              "etcd",
              "--enable-v2",
              "--name={name}",
              "--data-dir={data}",
              "--listen-client-urls={client}",
              "--advertise-client-urls={client}",
              "--listen-peer-urls={peer}",
              "{args}"));
    }
  };

  /** Returns the command that starts the member with this number. */
  abstract LaunchCommand command(int member, TorturePlan plan) throws IOException;
}
