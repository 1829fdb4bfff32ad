package io.conclave.testkit.bench;

import io.conclave.net.grpc.AuthEnableRequest;
import io.conclave.net.grpc.AuthRoleAddRequest;
import io.conclave.net.grpc.AuthRoleGrantPermissionRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthUserAddRequest;
import io.conclave.net.grpc.AuthUserGrantRoleRequest;
import io.conclave.net.grpc.Permission;
import io.conclave.net.grpc.QuotaService;
import io.conclave.net.grpc.QuotaSetRequest;
import io.conclave.net.grpc.UserAddOptions;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.ObjDoubleConsumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Takes one server through the floods of {@link TenantsBench}. */
final class TenantsRun {
  private static final List<String> QUIET = List.of("blue", "green");

  private static final long PREFIX_QUOTA_BYTES = 200_000_000;

  private static final int WINDOW_BYTES = 1 << 20;

  /** With the default, the history of the large writes would fill etcd, and end the comparison. */
  private static final String QUOTA = "--quota-backend-bytes=8000000000";

  private final ServerOptions options;
  private final boolean isEtcd;
  private final Path home;
  private final ObjDoubleConsumer<String> report;
  private final Certificates certificates;
  private final List<MemberProcess> members = new ArrayList<>();
  private final List<FloodConnection> noisy = new ArrayList<>();
  private final List<QuietTenant> tenants = new ArrayList<>();

  TenantsRun(ServerOptions options, boolean isEtcd, Path home, ObjDoubleConsumer<String> report)
      throws IOException, InterruptedException {
    this.options = options;
    this.isEtcd = isEtcd;
    this.home = home;
    this.report = report;
    List<String> names = new ArrayList<>(List.of("--member", "member"));
    Stream.concat(QUIET.stream(), Stream.of(Flood.TENANT, "root"))
        .forEach(client -> names.addAll(List.of("--client", client)));
    this.certificates = Certificates.generate(home.resolve("certificates"), names);
  }

  void measure(int size, Duration time) throws IOException, InterruptedException {
    try {
      startStore(size);
      for (String name : QUIET) {
        tenants.add(
            new QuietTenant(name, connect(name, tenants.size(), QuietTenant.TIMEOUT), home));
        tenants.getLast().start(members, certificates);
      }
      certificates.use(Flood.TENANT);
      while (noisy.size() < Flood.CONNECTIONS) {
        noisy.add(new FloodConnection(members.get(noisy.size() % size).clientUrl()));
      }
      for (Flood flood : Flood.values()) {
        run(flood, time.dividedBy(2), (warmUp, value) -> {});
        run(flood, time, (figure, value) -> report.accept(flood.label + ": " + figure, value));
      }
    } finally {
      tenants.forEach(QuietTenant::close);
      members.forEach(MemberProcess::close);
    }
  }

  private void startStore(int size) throws IOException, InterruptedException {
    var command = LaunchCommand.installed(Path.of(isEtcd ? "etcd" : options.launcher()));
    for (int i = 0; i < size; i++) {
      members.add(options.prepare(command.secured(certificates), home.resolve("m" + i), i));
    }
    String founders = "--initial-cluster=" + ProcessCluster.initialCluster(members);
    for (MemberProcess member : members) {
      member.start(List.of(founders, "--enable-v2=false", QUOTA));
    }
    certificates.use("root");
    for (MemberProcess member : members) {
      Servers.awaitHealth(member, Duration.ofMillis(100));
    }
    try (GrpcClient root = connect("root", 0, ProcessCluster.PATIENCE)) {
      Flood.prepare(root);
      addUser(root, "root");
      addTenant(root, Flood.TENANT);
      for (String name : QUIET) {
        addTenant(root, name);
      }
      root.call(AuthService.AUTH_ENABLE, new AuthEnableRequest());
    }
  }

  private static void addUser(GrpcClient root, String name) throws IOException {
    var byCertificate = new UserAddOptions().noPassword(true);
    root.call(AuthService.USER_ADD, new AuthUserAddRequest().name(name).options(byCertificate));
    if (!name.equals("root")) {
      root.call(AuthService.ROLE_ADD, new AuthRoleAddRequest().name(name));
    }
    root.call(AuthService.USER_GRANT_ROLE, new AuthUserGrantRoleRequest().user(name).role(name));
  }

  private void addTenant(GrpcClient root, String name) throws IOException {
    addUser(root, name);
    String prefix = "/" + name + "/";
    var keys =
        new Permission().permType(Permission.Type.READWRITE).key(prefix).rangeEnd("/" + name + "0");
    root.call(
        AuthService.ROLE_GRANT_PERMISSION,
        new AuthRoleGrantPermissionRequest().name(name).perm(keys));
    if (!isEtcd) {
      var quota = new QuotaSetRequest().prefix(prefix).limitBytes(PREFIX_QUOTA_BYTES);
      root.call(QuotaService.QUOTA_SET, quota);
    }
  }

  private GrpcClient connect(String user, int number, Duration timeout) throws IOException {
    certificates.use(user);
    return new GrpcClient(members.get(number % members.size()).clientUrl(), timeout, WINDOW_BYTES);
  }

  private void run(Flood flood, Duration time, ObjDoubleConsumer<String> figures)
      throws IOException, InterruptedException {
    var toApiServers = new QuietTenant.Calls();
    var toStore = new QuietTenant.Calls();
    var expired = new LongAdder();
    long succeededBefore = count(FloodConnection::succeeded);
    long failedBefore = count(FloodConnection::failed);
    long begun = System.nanoTime();
    List<Tasks.Task> tasks = new ArrayList<>();
    noisy.forEach(connection -> tasks.add(() -> flood.send(connection, begun + time.toNanos())));
    tenants.forEach(tenant -> tasks.addAll(tenant.load(time, toApiServers, toStore, expired)));
    Tasks.runAll(tasks);
    figures.accept("p99 of the others at their API servers, ms", toApiServers.millisAt(0.99));
    figures.accept("p99 of the others at the store, ms", toStore.millisAt(0.99));
    figures.accept("median of the others at the store, ms", toStore.millisAt(0.5));
    figures.accept("failed calls of the others", toApiServers.failed() + toStore.failed());
    figures.accept("lost leases of the others", expired.doubleValue());
    if (flood != Flood.NONE) {
      figures.accept(
          "calls of the flood a second",
          (count(FloodConnection::succeeded) - succeededBefore)
              * 1e9
              / (System.nanoTime() - begun));
      figures.accept(
          "failed calls of the flood", (double) (count(FloodConnection::failed) - failedBefore));
    }
  }

  private long count(ToLongFunction<FloodConnection> calls) {
    return noisy.stream().mapToLong(calls).sum();
  }
}
