package io.conclave.testkit.commands;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.ctl.connection.CallOptions;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.json.JsonMappers;
import io.conclave.junit.ConclaveCluster;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthenticateRequest;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import io.conclave.testkit.commands.Etcdctl.Running;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.testkit.process.ShellScript;
import io.conclave.waiting.Deadline;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The choice between v2 and v3, connections, and the v3 commands that keep running. */
@Tag("campaign")
@Tag("portable")
@Order(3)
class V3CommandLineTest {
  private static final String PATIENT = "--total-timeout 60s --timeout 60s ";

  @TempDir private static Path home;
  private static MemberProcess member;

  @BeforeAll
  static void startMember() throws Exception {
    member = MemberProcess.prepare(LaunchCommand.member(), "m1", home);
    startWithSocket();
    assertEquals(printed("OK\n"), run("put ready yes"));
  }

  private static void startWithSocket() throws Exception {
    member.start(
        List.of("--listen-client-urls", member.clientUrl() + ",unix://" + home.resolve("socket")));
    member.awaitReady();
  }

  @AfterAll
  static void stopMember() {
    member.close();
  }

  @Test
  void theVariableOrElseTheWordsOrElseTheNameChooseTheApi() throws Exception {
    run("put /both v");
    assertEquals(printed("/both\nv\n"), run("get /both"));
    assertEquals(printed("v\n"), run("get /both", "ETCDCTL_API=2"));
    assertEquals(printed("v\n"), run("get /both --quorum"));
    assertEquals(printed("v\n"), asEtcdctl("get /both"));
    assertEquals(printed("/both\nv\n"), asEtcdctl("get /both --prefix"));
    assertEquals(1, run("get /both --prefix", "ETCDCTL_API=2").status());
    assertEquals(1, run("put /both w", "ETCDCTL_API=2").status());
    assertEquals(1, run("get /both", "ETCDCTL_API=4").status());
    assertTrue(asEtcdctl("get /both --recursiv").err().startsWith("there is no option --recursiv"));
    assertEquals(printed("/both\n"), run("ls /both --command-timeout 60s", "ETCDCTL_API=3"));
  }

  @Test
  void aLinkHasTheApiOfItsProgramUnlessItIsNamedEtcdctl() throws Exception {
    run("put /linked v");
    String script =
        """
        cd "$(mktemp -d -p "$0")" && ln -s "$1/conclavectl" ctl && ln -s "$1/conclavectl" etcdctl &&
          ln -s "$1/etcdctl" old && for name in ctl etcdctl old; do ./$name $2 get /linked; done
        """;
    String bin = LaunchCommand.conclavectl().resolveSibling(".").toString();
    List<String> words = List.of("-c", script, home.toString(), bin, PATIENT);
    assertEquals("/linked\nv\nv\nv\n", ShellScript.run(words, home, variables()).output());
  }

  private static Outcome asEtcdctl(String command) throws Exception {
    return Etcdctl.ours(Console.Name.ETCDCTL, variables(), "", words(command));
  }

  @Test
  void aStreamPrintsWhatOneResponseWouldInSmallerMessages() throws Exception {
    for (int key = 0; key < 5; key++) {
      Etcdctl.ours(variables(), "v".repeat(600_000), words("put streamed/" + key));
    }
    String get = "get streamed/ --prefix ";
    for (String flags :
        List.of("--print-value-only", "--limit 4 -w json", "--count-only -w json")) {
      Outcome streamed = run("--max-recv-bytes 2000000 " + get + flags + " --stream");
      assertEquals(0, streamed.status(), streamed::err);
      // The leases of other tests may expire in between.
      String revision = "\"revision\":\\d+";
      assertEquals(
          run(get + flags).out().replaceFirst(revision, ""),
          streamed.out().replaceFirst(revision, ""));
    }
    assertTrue(run(get + "--max-recv-bytes 2000000").err().contains("larger than max"));
    assertTrue(run(get + "--stream --order DESCEND").err().contains("custom sort orders"));
    assertEquals(printed("5\n"), run("del streamed/ --prefix"));
    assertEquals(printed(""), run(get + "--stream"));
  }

  @Test
  void aRequestAboveTheGivenLimitIsNotSent() throws Exception {
    assertTrue(run("--max-request-bytes 9 put limit v").err().contains("(10 vs. 9)"));
    assertEquals(printed(""), run("get limit --prefix"));
    assertEquals(printed("OK\n"), run("--max-request-bytes 10 put limit v"));
    assertEquals(128, run("put limit v --max-request-bytes=-1").status());
  }

  @Test
  void endpointsReportTheFieldsOfEtcd36() throws Exception {
    assertTrue(run("endpoint status -w fields").out().matches("(?s).*\"DBSizeQuota\" : [1-9].*"));
    assertTrue(run("endpoint hashkv -w fields").out().matches("(?s).*\"HashRevision\" : [1-9].*"));
  }

  @Test
  void getReadsEveryKeyThatPutWrote() throws Exception {
    run("put /parent/child v");
    for (String key : List.of("greeting", "/slash/", "/two//slashes", "/parent")) {
      Etcdctl.ours(variables(), "hello\u00ff", words("put " + key));
      assertEquals(printed(key + "\nhello\u00ff\n"), run("get " + key));
    }
    assertEquals(printed(""), run("get /greeting"));
  }

  @Test
  void sharedCommandsWorkIfTheServerHasV2Off() throws Exception {
    try (var modern =
        ConclaveCluster.builder()
            .withAdditionalArgs(
                "--enable-v2=false", "--enable-grpc-gateway=false", "--bcrypt-cost=4")
            .start()) {
      String at = "ETCDCTL_ENDPOINTS=" + modern.member(0).clientEndpoint();
      run("put /a 1", at);
      assertEquals(printed("/a\n1\n"), run("get /a", at));
      assertTrue(run("get /a", at, "ETCDCTL_API=2").err().contains("ETCDCTL_API=3"));
      assertTrue(run("member list", at).out().contains(", started, etcd0, "));
      assertEquals(7, run("lock job sh -c 'exit 7'", at).status());
      assertEquals(7, run("lock job -- sh -c 'exit 7'", at).status());
      run("user add root:pw", at);
      assertEquals(printed("Authentication Enabled\n"), run("auth enable", at));
      assertEquals(
          printed("Password: \nroot\n"),
          Etcdctl.ours(variables(at), "pw\n", words("user list -u root")));
    }
  }

  @Test
  void theStepsOfEtcd3CloseTheStoreAndARunningCommandLogsIn() throws Exception {
    try (var closed = ConclaveCluster.builder().withAdditionalArgs("--bcrypt-cost=4").start()) {
      String at = "ETCDCTL_ENDPOINTS=" + closed.member(0).clientEndpoint();
      Duration wait = ProcessCluster.PATIENCE;
      var settings =
          new ConnectionSettings(
              Optional.empty(),
              false,
              Optional.of(new Credentials("root", "pw")),
              wait,
              wait,
              wait,
              wait,
              Optional.empty(),
              CallOptions.NONE);
      try (var early =
          new Client(List.of(closed.member(0).clientEndpoint().toString()), settings)) {
        var list = new RangeRequest().key("absent");
        early.call(KvService.RANGE, list);
        assertEquals(printed("Role root created\n"), run("role add root", at));
        run("user add root:pw", at);
        run("user grant-role root root", at);
        assertEquals(printed("Authentication Enabled\n"), run("auth enable", at));
        assertEquals(
            new Outcome(1, "", "Error: etcdserver: user name is empty\n"), run("put /a 1", at));
        assertEquals(0, early.call(KvService.RANGE, list).count());

        var login = new AuthenticateRequest().name("root").password("pw");
        String token = "--auth-jwt-token " + early.call(AuthService.AUTHENTICATE, login).token();
        assertEquals(printed("OK\n"), run(token + " put /a 1 --user ignored", at));
        assertEquals(printed("/a\n1\n"), run(token + " get /a --stream", at));
        assertEquals(0, run(token + " endpoint status", at).status());
        assertEquals(
            new Outcome(1, "", "Error: etcdserver: invalid auth token\n"),
            run("get /a --auth-jwt-token wrong", at));
        assertEquals(128, run("put /a 1", at, "ETCDCTL_AUTH_JWT_TOKEN=two\nlines").status());
      }
    }
  }

  @Test
  void aPipedValueKeepsItsFirstLineWhileAuthenticationIsOff() throws Exception {
    var variables = variables("ETCDCTL_USER=app", "ETCDCTL_PASSWORD=pw");
    Outcome set = Etcdctl.ours(variables, "one\ntwo", words(PATIENT + "-u root set /piped"));
    assertEquals(printed("one\ntwo\n"), set);
  }

  @Test
  void twoCommandsCloseAStore() throws Exception {
    try (var store = ConclaveCluster.builder().withAdditionalArgs("--bcrypt-cost=4").start()) {
      String at = "ETCDCTL_ENDPOINTS=" + store.member(0).clientEndpoint();
      run("set /secret s", at);
      run("user add root:pw", at);
      assertEquals(printed("Authentication Enabled\n"), run("auth enable", at));
      assertEquals(4, run("get --quorum /secret", at).status());
      assertEquals(1, run("put /secret anonymous", at).status());
      assertEquals(printed("root\n"), run("user list", at, "ETCDCTL_USER=root:pw"));
      assertEquals(printed("/secret\n"), run("ls", at, "ETCDCTL_USER=root", "ETCDCTL_PASSWORD=pw"));
    }
  }

  @Test
  void sigintReleasesTheLockOfABackgroundJob() throws Exception {
    String script =
        "trap '' INT; exec ../deploy/bin/etcd3/etcdctl --dial-timeout=60s --command-timeout=60s"
            + " --endpoints=$0 lock background";
    Process job = TestProcess.builder("sh", "-c", script, member.clientUrl().toString()).start();
    try {
      assertTrue(job.inputReader().readLine().startsWith("background/"));
      assertEquals(0, TestProcess.builder("sh", "-c", "kill -INT " + job.pid()).start().waitFor());
      assertTrue(job.waitFor(1, TimeUnit.MINUTES));
      assertEquals(printed(""), run("get background/ --prefix"));
    } finally {
      job.destroyForcibly();
    }
  }

  @Test
  void doctorUsesASocketAndPrintsJson() throws Exception {
    Outcome doctor = run("doctor -w json", "ETCDCTL_ENDPOINTS=unix://" + home.resolve("socket"));
    assertTrue(
        JsonMappers.create()
            .readTree(doctor.out())
            .path("headline")
            .asString()
            .contains("a single member"),
        doctor::out);
    assertTrue(run("--help", "ETCDCTL_API=3").out().contains("\n  doctor "));
  }

  @Test
  void unitsAreObeyedAndDoctorNamesWhatIsNot() throws Exception {
    try (var store =
        ConclaveCluster.builder()
            .withAdditionalArgs(
                "--quota-backend-bytes=8GB", "--auto-compaction-retention=7d", "--max-txn-ops=many")
            .start()) {
      String at = "ETCDCTL_ENDPOINTS=" + store.member(0).clientEndpoint();
      assertTrue(run("endpoint status -w json", at).out().contains(":8000000000"));
      Outcome doctor = run("doctor", at);
      assertEquals(5, doctor.status());
      assertTrue(doctor.out().contains("ignores the value of --max-txn-ops."), doctor::out);
      Outcome quota = run("quota set /a/*/ 500Mi", at);
      assertTrue(
          quota.out().contains("500 MiB. The prefix has 0 keys")
              && quota.err().contains("no wildcard"),
          quota::toString);
      String longKey = "a: 1\n? " + "k".repeat(40_000) + "\n: 1\n";
      assertTrue(
          Etcdctl.ours(variables(at), longKey, words("load - --yes"))
              .err()
              .contains("the limit is 32768"));
      assertEquals(printed(""), run("get a --prefix", at));
      assertTrue(run("snapshot save -", at).out().length() > 10_000);
      assertTrue(run("archive run s3://bucket/a", at).err().contains("--copy-to s3://bucket/a"));
    }
  }

  @Test
  void endSessionsRevokesTheLeasesOfLocksAndThoseWithoutKeys() throws Exception {
    try (var store = ConclaveCluster.builder().start()) {
      String at = "ETCDCTL_ENDPOINTS=" + store.member(0).clientEndpoint();
      String keyless = run("lease grant 900", at).out().split(" ", -1)[1];
      String holder = run("lease grant 900", at).out().split(" ", -1)[1];
      String service = run("lease grant 900", at).out().split(" ", -1)[1];
      run("lease keep-alive --once " + keyless, at);
      for (int number = 0; number < 5; number++) {
        run("put /a/" + number + " v --lease " + holder, at);
        run("put /services/" + number + " v --lease " + service, at);
      }
      run("put /jobs/%x v --lease %s".formatted(Long.parseLong(holder, 16), holder), at);

      assertEquals(1, run("lease end-sessions", at).status());
      String shown = run("lease end-sessions --dry-run --yes", at).out();
      assertTrue(shown.contains("6 keys, in the lock /jobs/\n"), shown);
      assertTrue(shown.endsWith("found 2 sessions, and left 1 with other keys alone\n"), shown);
      assertTrue(run("lease end-sessions --yes", at).out().endsWith("revoked 2 leases\n"));
      assertEquals(printed("found 1 leases\n" + service + "\n"), run("lease list", at));
    }
  }

  @Test
  void pruneSparesALeaseThatGetsAKeyAfterItWasShown() throws Exception {
    try (var store = ConclaveCluster.builder().start();
        var answer = new PipedOutputStream()) {
      String at = "ETCDCTL_ENDPOINTS=" + store.member(0).clientEndpoint();
      run("lease grant 900", at);
      String late = run("lease grant 900", at).out().split(" ")[1];
      assertEquals(1, run("lease prune", at).status());
      assertTrue(run("lease prune --dry-run --yes", at).out().contains(late));
      try (var prune =
          new Running(variables(at), new PipedInputStream(answer), words("lease prune"))) {
        prune.awaitOutput("found 2 leases without keys");
        run("put late v --lease " + late, at);
        answer.write(new byte[] {'y', '\n'});
        answer.flush();
        prune.awaitOutput("revoked 1 lease\nskipped 1 ");
      }
      assertEquals(printed("found 0 leases without keys\n"), run("lease prune", at));
      assertEquals(printed("late\nv\n"), run("get late", at));

      String renewed = run("lease grant 900", at).out().split(" ")[1];
      run("lease keep-alive --once " + renewed, at);
      Deadline.after(Duration.ofMinutes(1))
          .await(
              "the renewal in the log",
              () -> run("lease prune --dry-run", at).out().contains("left 1 "));
      assertTrue(
          run("lease prune --yes", at).out().contains("found 0 leases without keys\nleft 1 "));
      assertTrue(run("lease prune --yes --older-than 10m", at).out().contains("found 0 "));
      assertTrue(run("lease prune --yes --older-than 0s", at).out().contains("revoked 1 lease"));
    }
  }

  @Test
  void checkPerfRefusesAnUnknownLoadAndAPrefixInUse() throws Exception {
    assertEquals(4, run("check perf --load xs").status());
    assertEquals(3, run("check perf --prefix read").status());
    assertEquals(printed("ready\nyes\n"), run("get ready"));
  }

  @Test
  @Tag("nightly")
  @Timeout(value = 2, unit = TimeUnit.HOURS)
  void checkPerfDeletesItsKeys() throws Exception {
    assertTrue(run("check perf").out().matches("(?s).*Throughput \\D+ [1-9]\\d* writes/s.*"));
    assertEquals(printed(""), run("get /etcdctl-check-perf/ --prefix"));
  }

  @Test
  void aLinkToTheEtcdctlOfEtcd3HasItsOutput() throws Exception {
    Path link =
        Files.createSymbolicLink(
            home.resolve("etcdctl"), Path.of("../deploy/bin/etcd3/etcdctl").toRealPath());
    Path input = Files.writeString(home.resolve("txn"), "\ndel none1 none2 --range\n\n\n");
    Process process =
        TestProcess.builder(
                link.toString(),
                "--endpoints=" + member.clientUrl(),
                "--dial-timeout=60s",
                "--command-timeout=60s",
                "txn",
                "--write-out=json")
            .redirectInput(input.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), output);
    assertTrue(output.contains("{\"Response\":{\"response_delete_range\":"), output);
  }

  @Test
  void anonymousAccessIsReportedUntilItEnds() throws Exception {
    try (var open = ConclaveCluster.builder().withAdditionalArgs("--bcrypt-cost=4").start()) {
      String at = "ETCDCTL_ENDPOINTS=" + open.member(0).clientEndpoint();
      run("set /old v", at);
      run("put /new v", at);
      run("user add root:pw", at, "ETCDCTL_API=2");
      Outcome enabled = run("auth enable", at, "ETCDCTL_API=2");
      assertEquals(new Outcome(0, "Authentication Enabled\n", enabled.err()), enabled);
      assertTrue(enabled.err().matches("Warning: .*guest.*\n"), enabled::err);
      String diagnosis = awaitVerdict("Open to anonymous clients: ", at);
      assertTrue(diagnosis.contains(enabled.err().replace("Warning: ", "note: ")), diagnosis);
      assertEquals(enabled, run("auth enable --user root:pw", at, "ETCDCTL_API=3"));
      String remedy = enabled.err().strip().split("ETCDCTL_API=3 conclavectl ")[1];
      assertEquals(
          printed("Role guest deleted\n"), run(remedy + " --password pw", at, "ETCDCTL_API=3"));
      awaitVerdict("Healthy: ", at);
      assertEquals(0, run("auth disable -u root:pw", at).status());
      assertEquals(printed("Authentication Enabled\n"), run("auth enable", at));
      awaitVerdict("Healthy: ", at);
      run("put plain v -u root:pw", at);
      assertEquals(1, run("get plain", at).status());
      assertEquals(4, run("get plain", at, "ETCDCTL_API=2").status());
    }
  }

  @Test
  void variablesConflictWithFlagsAndUnknownOnesAreNamedWithoutTheirValues() throws Exception {
    Outcome conflict = run("put a b -w json", "ETCDCTL_WRITE_OUT=fields", "ETCDCTL_API=3");
    assertEquals(printed("OK\n"), run("put a b -w simple", "ETCDCTL_WRITE_OUT=fields"));
    assertEquals(1, conflict.status());
    assertTrue(conflict.err().contains("conflicting environment variable"), conflict::err);
    assertEquals(
        new Outcome(0, "OK\n", "Warning: unrecognized environment variable ETCDCTL_PASWORD\n"),
        run("put a b", "ETCDCTL_PASWORD=secret"));
  }

  @Test
  void anUnreachableEndpointIsSkippedOrNamed() throws Exception {
    String dead = FreePorts.take().clientUrl().getAuthority();
    String socket = "unix://" + home.resolve("socket");
    assertEquals(printed("OK\n"), run("put a b", "ETCDCTL_ENDPOINTS=" + dead + "," + socket));
    Outcome failed = run("put a b --command-timeout 300ms", "ETCDCTL_ENDPOINTS=" + dead);
    assertEquals(1, failed.status());
    assertTrue(failed.err().endsWith("Error: context deadline exceeded\n"), failed::err);
  }

  @Test
  void messagesMayBeLargerThanTheWindowsOfHttp2() throws Exception {
    String value = "v".repeat(1 << 20);
    for (int i = 0; i < 6; i++) {
      assertEquals(printed("OK\n"), Etcdctl.ours(variables(), value, words("put large/" + i)));
    }
    assertEquals(
        6 * (value.length() + 1), run("get large/ --prefix --print-value-only").out().length());
    Outcome refused = Etcdctl.ours(variables(), value.repeat(20), words("put large/x"));
    assertEquals(1, refused.status());
    assertTrue(refused.err().contains("request is too large"), refused::err);
  }

  @Test
  void anInteractiveWatchTakesLinesUntilItsInputEnds() throws Exception {
    Pipe pipe = Pipe.open();
    try (var watch =
        new Running(variables(), Channels.newInputStream(pipe.source()), words("watch -i"))) {
      try (OutputStream in = Channels.newOutputStream(pipe.sink())) {
        in.write("watch --prefix \"typed \"\n".getBytes(UTF_8));
        in.write("watch typed --rev 1\n".getBytes(UTF_8));
        run("put typed first");
        watch.awaitOutput("PUT\ntyped\nfirst\n");
        run("put 'typed too' second");
        watch.awaitOutput("PUT\ntyped too\nsecond\n");
      }
      assertEquals(3, watch.awaitEnd().status());
    }
  }

  @Test
  void aSignalPassesTheLeadToTheNextCandidate() throws Exception {
    try (Running observer = start("elect -l board");
        Running first = start("elect board one")) {
      observer.awaitOutput("one\n");
      first.awaitOutput("one\n");
      try (Running second = start("elect board two");
          Running queue = start("watch board/ --prefix --rev 1")) {
        queue.awaitOutput("two\n");
        assertEquals("", second.out());
        assertEquals(0, first.signal().status());
        second.awaitOutput("two\n");
        observer.awaitOutput("two\n");
        assertEquals(0, second.signal().status());
      }
      assertEquals(0, observer.signal().status());
    }
    assertEquals(printed(""), run("get board/ --prefix"));
  }

  @Test
  void aLockEndsWithItsCommandOrItsLease() throws Exception {
    assertEquals(
        new Outcome(7, "", "Error: exit status 7\n"),
        run("lock job -- sh -c 'exit 7'", "ETCDCTL_API=3"));
    try (Running holder = start("lock job --ttl 3")) {
      holder.awaitOutput("\n\n");
      run("lease revoke " + holder.out().strip().substring("job/".length()));
      Outcome lost = holder.awaitEnd();
      assertEquals(new Outcome(1, holder.out(), "Error: session expired\n"), lost);
    }
  }

  @Test
  @Needs(Program.ANY_OPENSSL)
  void certificatesAndPasswordsAuthenticate() throws Exception {
    Path files = home.resolve("tls");
    Certificates certificates = Certificates.generate(files);
    try (var secured =
        ConclaveCluster.builder()
            .withAdditionalArgs(certificates.flags().subList(0, 4))
            .withAdditionalArgs("--client-cert-users", "--bcrypt-cost=4")
            .start()) {
      String address = secured.member(0).clientEndpoint().getAuthority();
      String at = "ETCDCTL_ENDPOINTS=" + address;
      String tls = "--cacert %1$s/ca.crt --cert %1$s/me.crt --key %1$s/me.key ".formatted(files);
      for (String step :
          List.of(
              "get a",
              "user add me --no-password",
              "user add root:pw",
              "user grant-role root root",
              "auth enable")) {
        Outcome outcome = run(tls + step, at, "ETCDCTL_API=3");
        assertEquals(0, outcome.status(), outcome::err);
      }
      assertEquals(
          new Outcome(1, "", "Error: etcdserver: permission denied\n"), run(tls + "put a b", at));
      assertEquals(printed("OK\n"), run(tls + "put a b --user root:pw", at));
      assertEquals(printed("OK\n"), run(tls + "put a b --password pw", at, "ETCDCTL_USER=root"));
      assertEquals(
          printed("Password: \nOK\n"),
          Etcdctl.ours(variables(at), "pw\n", words(tls + "put a b --user root")));
      assertEquals(
          printed("a\nb\n"),
          run(
              tls.replace("--cacert", "--ca-file").replaceAll("--(cert|key) ", "--$1-file ")
                  + "get a",
              at,
              "ETCDCTL_USER=root:pw"));
      assertEquals(
          printed("a\nb\n"),
          run(
              "get a",
              at,
              "ETCDCTL_USER=root:pw",
              "ETCDCTL_CACERT=" + files.resolve("ca.crt"),
              "ETCDCTL_CERT=" + files.resolve("me.crt"),
              "ETCDCTL_KEY=" + files.resolve("me.key")));
      assertEquals(2, run(tls + "put a b --user root:wrong", at).status());
      assertEquals(
          0,
          run(tls + "doctor --password pw", at, "ETCDCTL_USER=root", "ETCDCTL_API=3")
              .err()
              .length());
      String untrusted = run("doctor", "ETCDCTL_ENDPOINTS=https://" + address).out();
      assertTrue(untrusted.contains("give --cacert with the CA"), untrusted);
      String anonymous = run("doctor --cacert " + files.resolve("ca.crt"), at).out();
      assertTrue(anonymous.contains("give --cert and --key"), anonymous);
      String plain = run("doctor", at).out();
      assertTrue(plain.contains("requires TLS"), plain);
    }
  }

  private static Outcome printed(String out) {
    return new Outcome(0, out, "");
  }

  private static Outcome run(String command, String... variables) throws Exception {
    return Etcdctl.ours(variables(variables), "", words(command));
  }

  /** Returns the diagnosis. Only a slow disk, which is reported for a minute, may delay it. */
  private static String awaitVerdict(String verdict, String endpoints) throws Exception {
    var deadline = Deadline.after(ProcessCluster.PATIENCE);
    String diagnosis = run("doctor", endpoints).out();
    while (!diagnosis.startsWith(verdict)) {
      assertTrue(diagnosis.contains("disk to spare") && !deadline.hasPassed(), diagnosis);
      Thread.sleep(500);
      diagnosis = run("doctor", endpoints).out();
    }
    return diagnosis;
  }

  private static Running start(String command) {
    return new Running(variables("ETCDCTL_API=3"), InputStream.nullInputStream(), words(command));
  }

  private static List<String> words(String command) {
    return SideBySide.words(PATIENT + command);
  }

  private static Map<String, String> variables(String... more) {
    Map<String, String> variables = new HashMap<>();
    variables.put("ETCDCTL_ENDPOINTS", member.clientUrl().getAuthority());
    for (String variable : more) {
      variables.put(variable.split("=", 2)[0], variable.split("=", 2)[1]);
    }
    return variables;
  }
}
