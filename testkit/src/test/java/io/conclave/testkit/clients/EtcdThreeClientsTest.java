package io.conclave.testkit.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveExtension;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.programs.TestProcess;
import io.conclave.testkit.process.ProcessCluster;
import io.conclave.waiting.Deadline;
import io.etcd.jetcd.Auth;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.Lease;
import io.etcd.jetcd.Lock;
import io.etcd.jetcd.auth.Permission;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.election.NoLeaderException;
import io.etcd.jetcd.kv.GetResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.op.Cmp;
import io.etcd.jetcd.op.CmpTarget;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.DeleteOption;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.LeaseOption;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests real etcd 3 clients against three members that serve both APIs. */
@Tag("slow")
@SuppressWarnings("try") // some resources exist only to be closed
@Tag("ecosystem")
class EtcdThreeClientsTest {
  private static final Path SCRIPT = Path.of("src/test/resources/scripts/both-apis");

  @RegisterExtension
  static final ConclaveExtension etcd =
      ConclaveExtension.builder().withNodes(3).withAdditionalArgs("--bcrypt-cost=4").build();

  private static List<String> urls() {
    return etcd.clientEndpoints().stream().map(URI::toString).toList();
  }

  @Test
  @Needs({Program.ETCDCTL, Program.CURL})
  @Tag("gate")
  void etcdctlAndCurlChangeTheKeysOfBothApis() throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("sh", SCRIPT.toString()));
    command.addAll(urls());
    Process script = TestProcess.script(command).redirectErrorStream(true).start();
    String told = new String(script.getInputStream().readAllBytes(), UTF_8);
    assertEquals(0, script.waitFor(), told);
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  @Test
  @Tag("campaign")
  void jetcdReadsWritesAndDecides() throws Exception {
    try (Client client = Client.builder().endpoints(urls().toArray(String[]::new)).build()) {
      KV kv = client.getKVClient();
      kv.put(bytes("/jetcd/a"), bytes("1")).get(1, TimeUnit.MINUTES);
      kv.put(bytes("/jetcd/b"), bytes("2")).get(1, TimeUnit.MINUTES);
      GetOption below = GetOption.builder().isPrefix(true).build();
      GetResponse all = kv.get(bytes("/jetcd/"), below).get(1, TimeUnit.MINUTES);
      assertEquals(2, all.getCount());
      var decided =
          kv.txn()
              .If(new Cmp(bytes("/jetcd/a"), Cmp.Op.EQUAL, CmpTarget.value(bytes("1"))))
              .Then(
                  Op.put(bytes("/jetcd/a"), bytes("3"), PutOption.DEFAULT),
                  Op.get(bytes("/jetcd/a"), GetOption.DEFAULT))
              .commit()
              .get(1, TimeUnit.MINUTES);
      assertTrue(decided.isSucceeded());
      assertEquals(bytes("3"), decided.getGetResponses().getFirst().getKvs().getFirst().getValue());
      DeleteOption allBelow = DeleteOption.builder().isPrefix(true).build();
      assertEquals(2, kv.delete(bytes("/jetcd/"), allBelow).get(1, TimeUnit.MINUTES).getDeleted());
      assertEquals(
          3, client.getClusterClient().listMember().get(1, TimeUnit.MINUTES).getMembers().size());
    }
  }

  @Test
  @Tag("campaign")
  void jetcdHoldsLeasesLocksAndElections() throws Exception {
    try (Client client = Client.builder().endpoints(urls().toArray(String[]::new)).build()) {
      Lease leases = client.getLeaseClient();
      long lease = leases.grant(5).get(1, TimeUnit.MINUTES).getID();
      long other = leases.grant(600).get(1, TimeUnit.MINUTES).getID();
      CountDownLatch renewals = new CountDownLatch(3);
      try (var unused = leases.keepAlive(lease, Observers.observer(one -> renewals.countDown()))) {
        Lock locks = client.getLockClient();
        ByteSequence key = locks.lock(bytes("jetcd"), lease).get(1, TimeUnit.MINUTES).getKey();
        CompletableFuture<LockResponse> waiting = locks.lock(bytes("jetcd"), other);
        assertTrue(renewals.await(1, TimeUnit.MINUTES), "it is kept alive");
        LeaseOption withKeys = LeaseOption.builder().withAttachedKeys().build();
        assertEquals(
            List.of(key), leases.timeToLive(lease, withKeys).get(1, TimeUnit.MINUTES).getKeys());
        assertFalse(waiting.isDone());
        locks.unlock(key).get(1, TimeUnit.MINUTES);
        waiting.get(1, TimeUnit.MINUTES);

        Election election = client.getElectionClient();
        LeaderKey leader =
            election
                .campaign(bytes("seat"), lease, bytes("a"))
                .get(1, TimeUnit.MINUTES)
                .getLeader();
        BlockingQueue<String> observed = new LinkedBlockingQueue<>();
        election.observe(bytes("seat"), new Observer(observed));
        assertEquals("a", observed.poll(1, TimeUnit.MINUTES));
        election.proclaim(leader, bytes("b")).get(1, TimeUnit.MINUTES);
        assertEquals("b", observed.poll(1, TimeUnit.MINUTES));
        assertEquals(
            bytes("b"), election.leader(bytes("seat")).get(1, TimeUnit.MINUTES).getKv().getValue());
        CompletableFuture<CampaignResponse> next =
            election.campaign(bytes("seat"), other, bytes("c"));
        leases.revoke(lease).get(1, TimeUnit.MINUTES);
        LeaderKey successor = next.get(1, TimeUnit.MINUTES).getLeader();
        assertEquals("c", observed.poll(1, TimeUnit.MINUTES));
        election.resign(successor).get(1, TimeUnit.MINUTES);
        var nobody = election.leader(bytes("seat"));
        assertInstanceOf(
            NoLeaderException.class,
            assertThrows(ExecutionException.class, () -> nobody.get(1, TimeUnit.MINUTES))
                .getCause());
      }
    }
  }

  /** Records the values that leaders proclaim, and the end of the stream. */
  private record Observer(BlockingQueue<String> observed) implements Election.Listener {
    @Override
    public void onNext(LeaderResponse leader) {
      observed.add(leader.getKv().getValue().toString(UTF_8));
    }

    @Override
    public void onError(Throwable failure) {
      observed.add(failure.toString());
    }

    @Override
    public void onCompleted() {
      observed.add("the end");
    }
  }

  /** etcdctl prints the kind of event, the key and the value, each on a line. */
  @Test
  @Needs(Program.ETCDCTL)
  void etcdctlWatchesFromARevisionOn() throws Exception {
    Process watch = etcdctl("watch", "--rev", "1", "--prefix", "/ctl/");
    try (var told = watch.inputReader()) {
      etcdctl("put", "/ctl/a", "1").waitFor();
      etcdctl("put", "/ctl/b", "2").waitFor();
      etcdctl("del", "--prefix", "/ctl/").waitFor();
      for (String line : "PUT /ctl/a 1 PUT /ctl/b 2 DELETE /ctl/a  DELETE /ctl/b ".split(" ", -1)) {
        assertEquals(line, told.readLine());
      }
    } finally {
      watch.destroy();
    }
  }

  @Test
  @Needs(Program.ETCDCTL)
  void etcdctlMovesTheLeader() throws Exception {
    for (String member : etcdctl("member", "list").inputReader().lines().toList()) {
      String id = member.split(",")[0];
      String told = "";
      // A leader abandons a transfer after an election timeout, which a stall can exceed.
      var deadline = Deadline.after(ProcessCluster.PATIENCE);
      while (!told.startsWith("Leadership") && !deadline.hasPassed()) {
        Process move = etcdctl("--endpoints", String.join(",", urls()), "move-leader", id);
        told = move.inputReader().lines().collect(Collectors.joining("\n"));
      }
      assertTrue(told.startsWith("Leadership transferred from "), told);
      assertTrue(told.endsWith(" to " + id), told);
    }
  }

  private static Process etcdctl(String... words) throws IOException {
    List<String> command =
        new ArrayList<>(List.of(Program.ETCDCTL.command(), "--endpoints", urls().getLast()));
    command.addAll(List.of("--dial-timeout", "60s", "--command-timeout", "60s"));
    command.addAll(List.of(words));
    ProcessBuilder builder = TestProcess.builder(command).redirectErrorStream(true);
    builder.environment().put("ETCDCTL_API", "3");
    return builder.start();
  }

  /** Each watch has its own stream. */
  @Test
  @Tag("campaign")
  void jetcdHasManyWatches() throws Exception {
    int watchers = 500;
    CountDownLatch told = new CountDownLatch(2 * watchers);
    try (Client client = Client.builder().endpoints(urls().toArray(String[]::new)).build()) {
      Consumer<WatchResponse> count =
          response -> response.getEvents().forEach(event -> told.countDown());
      long revision =
          client
              .getKVClient()
              .put(bytes("/watched/a"), bytes("1"))
              .get(1, TimeUnit.MINUTES)
              .getHeader()
              .getRevision();
      for (int i = 0; i < watchers; i++) {
        client
            .getWatchClient()
            .watch(
                bytes("/watched/"),
                WatchOption.builder().isPrefix(true).withRevision(revision).build(),
                count);
      }
      client.getKVClient().delete(bytes("/watched/a")).get(1, TimeUnit.MINUTES);
      assertTrue(told.await(3, TimeUnit.MINUTES), "events missing: " + told.getCount());
    }
  }

  @Test
  @Tag("campaign")
  void jetcdManagesUsersAndLogsIn() throws Exception {
    String[] all = urls().toArray(String[]::new);
    ByteSequence root = bytes("root");
    ByteSequence role = bytes("jetcd");
    try (Client client = Client.builder().endpoints(all).build()) {
      Auth auth = client.getAuthClient();
      auth.userAdd(root, root).get(1, TimeUnit.MINUTES);
      auth.userGrantRole(root, root).get(1, TimeUnit.MINUTES);
      auth.roleAdd(role).get(1, TimeUnit.MINUTES);
      auth.roleGrantPermission(role, bytes("/j/"), bytes("/j0"), Permission.Type.READWRITE)
          .get(1, TimeUnit.MINUTES);
      auth.userAdd(role, bytes("pw")).get(1, TimeUnit.MINUTES);
      auth.userGrantRole(role, role).get(1, TimeUnit.MINUTES);
      auth.authEnable().get(1, TimeUnit.MINUTES);
    }
    try (Client client = Client.builder().endpoints(all).user(role).password(bytes("pw")).build()) {
      client.getKVClient().put(bytes("/j/1"), bytes("1")).get(1, TimeUnit.MINUTES);
      var denied = client.getKVClient().put(bytes("/k"), bytes("1"));
      assertThrows(ExecutionException.class, () -> denied.get(1, TimeUnit.MINUTES));
    }
    try (Client client = Client.builder().endpoints(all).user(root).password(root).build()) {
      Auth auth = client.getAuthClient();
      assertEquals(List.of("jetcd"), auth.userGet(role).get(1, TimeUnit.MINUTES).getRoles());
      assertEquals(
          bytes("/j0"),
          auth.roleGet(role).get(1, TimeUnit.MINUTES).getPermissions().getFirst().getRangeEnd());
      auth.userDelete(role).get(1, TimeUnit.MINUTES);
      auth.roleDelete(role).get(1, TimeUnit.MINUTES);
      auth.authDisable().get(1, TimeUnit.MINUTES);
      auth.userDelete(root).get(1, TimeUnit.MINUTES);
      auth.roleDelete(root).get(1, TimeUnit.MINUTES);
    }
  }
}
