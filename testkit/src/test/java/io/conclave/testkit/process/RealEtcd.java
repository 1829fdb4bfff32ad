package io.conclave.testkit.process;

import io.conclave.programs.Program;
import java.io.IOException;
import java.nio.file.Path;

/** Prepares processes of a release of etcd. */
public enum RealEtcd {
  V3_4(Program.ETCD),
  V3_5(Program.ETCD_3_5);

  private final Program server;

  RealEtcd(Program server) {
    this.server = server;
  }

  public LaunchCommand command() {
    return LaunchCommand.installed(server.path());
  }

  public MemberProcess member(String name, Path home) throws IOException {
    return MemberProcess.prepare(command(), name, home);
  }

  public ProcessCluster cluster(int size, Path home) throws IOException {
    return ProcessCluster.prepare(command(), size, home);
  }

  /** Returns the path of the etcdctl of this release. */
  public String etcdctl() {
    return switch (this) {
      case V3_4 -> Program.ETCDCTL.command();
      case V3_5 -> server.path().resolveSibling("etcdctl").toString();
    };
  }
}
