package io.conclave.testkit.bench;

import io.conclave.testkit.bench.page.Origin;
import io.conclave.testkit.bench.page.Table;
import java.io.IOException;
import java.util.Locale;

/** The tables of the performance page, in the order in which they are measured. */
enum Section {
  TRANSACTIONS,
  SLOW_MEMBER,
  FAULT_ROUNDS,
  CLIENT_FAULTS,
  FIRST_SECONDS,
  KUBERNETES,
  LISTS,
  COMMAND_LINE,
  REQUESTS,
  RESTART,
  V3_RESTART,
  ROLLING_RESTART,
  EVERYDAY,
  WATCHES,
  CROWDS,
  CLUSTER,
  TLS,
  LARGE_STORE,
  LARGE_PUTS,
  LOADING,
  FAILOVER,
  SNAPSHOTS,
  ARCHIVE,
  COPY,
  USAGE,
  KIT;

  /** Whether {@code --skip-slow} leaves the section out. */
  boolean isSlow() {
    return compareTo(LARGE_STORE) >= 0;
  }

  /**
   * Whether the section is compared with etcd 3.5. The others send only v2 requests or do not
   * measure etcd, and take any etcd from the {@code PATH}.
   */
  boolean needsEtcd35() {
    return switch (this) {
      case FIRST_SECONDS, RESTART, TLS, LARGE_PUTS, COPY, USAGE, KIT -> false;
      default -> true;
    };
  }

  Table measure(Servers servers, Scale scale, Origin origin)
      throws IOException, InterruptedException {
    var requests = new RequestSections(servers, scale, origin);
    var objects = new ObjectSections(servers, scale, origin);
    var commands = new CommandSections(servers, scale, origin);
    var writes = new WriteSections(servers, scale, origin);
    return switch (this) {
      case TRANSACTIONS -> writes.transactions();
      case SLOW_MEMBER -> FaultBench.section(servers, scale, origin);
      case FAULT_ROUNDS -> FaultBench.rounds(servers, scale, origin);
      case CLIENT_FAULTS -> FaultBench.ofClient(servers, scale, origin);
      case FIRST_SECONDS -> requests.firstSeconds();
      case KUBERNETES -> objects.writes();
      case LISTS -> objects.lists();
      case COMMAND_LINE -> commands.commandLine();
      case REQUESTS -> requests.oneMember();
      case RESTART -> new RestartSection(servers, scale).measure(origin);
      case V3_RESTART -> new V3RestartSection(servers, scale).measure(origin);
      case ROLLING_RESTART -> RollingRestart.section(servers, scale, origin);
      case EVERYDAY -> requests.everyday();
      case WATCHES -> requests.watches();
      case CROWDS -> new CrowdSection(servers, scale).measure(origin);
      case CLUSTER -> requests.threeMembers();
      case TLS -> writes.tls();
      case LARGE_STORE -> objects.largeStore();
      case LARGE_PUTS -> writes.largePuts();
      case LOADING -> writes.loading();
      case FAILOVER -> commands.failover();
      case SNAPSHOTS -> commands.snapshots();
      case ARCHIVE -> commands.archive();
      case COPY -> commands.copy();
      case USAGE -> commands.usage();
      case KIT -> commands.kit();
    };
  }

  /** Returns the name on the command line, in the page's markers and in the file of results. */
  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
