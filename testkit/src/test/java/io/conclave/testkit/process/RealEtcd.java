package io.conclave.testkit.process;

import io.conclave.programs.Program;
import java.io.IOException;
import java.nio.file.Path;

/** Prepares processes of the machine's etcd. */
public final class RealEtcd {
  private RealEtcd() {}

  public static LaunchCommand command() {
    return LaunchCommand.installed(Program.ETCD.path());
  }

  public static MemberProcess member(String name, Path home) throws IOException {
    return MemberProcess.prepare(command(), name, home);
  }

  public static ProcessCluster cluster(int size, Path home) throws IOException {
    return ProcessCluster.prepare(command(), size, home);
  }
}
