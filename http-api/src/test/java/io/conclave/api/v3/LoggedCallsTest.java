package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.member.Requester;
import io.conclave.net.access.AccessFilter;
import io.conclave.net.access.WrittenLines;
import io.conclave.net.clients.ClientConnection;
import io.conclave.net.clients.ClientTracking;
import io.conclave.net.grpc.AuthRoleAddRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthenticateRequest;
import io.conclave.net.grpc.Calls;
import io.conclave.net.grpc.CampaignRequest;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.ChangeListResponse;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.DeleteRangeResponse;
import io.conclave.net.grpc.ElectionService;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseGrantResponse;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseKeepAliveResponse;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.LeaseTimeToLiveRequest;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.LockService;
import io.conclave.net.grpc.MemberRemoveRequest;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.ResponseOp;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.TxnResponse;
import io.conclave.net.http.ClientAddress;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the lines of v3 calls. This class stands in for the services. */
final class LoggedCallsTest implements Calls {
  private static final long LEASE = 0xabc;
  private static final ClientTracking TRACKING = ClientTracking.withoutUsers();
  private static final Credentials FROM =
      new Credentials(
          "",
          new ClientAddress(InetAddress.getLoopbackAddress(), "ann"),
          new ClientConnection(TRACKING, InetAddress.getLoopbackAddress()).withoutUser(),
          Requester.PATIENT);

  private AccessFilter.Level level = AccessFilter.Level.ALL;
  private List<String> prefixes = List.of();
  private Optional<KeyRanges> readable = Optional.empty();
  private Reply reply = EtcdError.PERMISSION_DENIED.reply();

  @Override
  public CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    readable.ifPresent(from.onFiltered());
    return Reply.now(reply);
  }

  /** Renews only {@link #LEASE}. */
  @Override
  public StreamedCall open(Rpc<?, ?> call, Credentials from, Runnable wakeUp) {
    return new StreamedCall() {
      private final Deque<Message> responses = new ArrayDeque<>();
      private Optional<Message> last = Optional.empty();

      @Override
      public void receive(Message request) {
        long id = ((LeaseKeepAliveRequest) request).id();
        responses.add(new LeaseKeepAliveResponse().id(id).ttl(id == LEASE ? 1 : 0));
      }

      @Override
      public Optional<Message> next() {
        last = Optional.ofNullable(responses.poll());
        return last;
      }

      @Override
      public void takeBack() {
        responses.addFirst(last.orElseThrow());
      }

      @Override
      public Optional<Status> end() {
        return Optional.empty();
      }

      @Override
      public void close() {}
    };
  }

  private static KeyRange below(String prefix) {
    return KeyRange.withPrefix(Bytes.utf8(prefix));
  }

  private List<String> lines(Consumer<Calls> use) {
    return WrittenLines.of(
        level,
        prefixes,
        log ->
            use.accept(
                new LoggedCalls(
                    this,
                    log,
                    TRACKING.users(),
                    id -> Optional.of(below("/leased/")).filter(keys -> id == LEASE))));
  }

  private String line(Rpc<?, ?> call, Message request) {
    return String.join(
        "", lines(calls -> calls.handle(call, request, FROM).toCompletableFuture().join()));
  }

  private static void assertHas(String part, String line) {
    assertTrue(line.contains(part), line);
  }

  private static List<RequestOp> put(String key, long lease) {
    return List.of(
        new RequestOp().requestPut(new PutRequest().key(key).value("secret").lease(lease)));
  }

  @Test
  void aTransactionNamesTheKeysOfBothBranches() {
    level = AccessFilter.Level.WRITES;
    reply = Reply.of(new TxnResponse().header(new ResponseHeader().revision(7)));
    var get = new RequestOp().requestRange(new RangeRequest().key("/g"));
    var delete = new RequestOp().requestDeleteRange(new DeleteRangeRequest().key("/d"));
    var inner = new TxnRequest().success(put("/p", 0)).failure(List.of(delete));
    var txn = new TxnRequest().compare(List.of(new Compare().key("/c"))).success(List.of(get));
    assertEquals("", line(KvService.TXN, txn));
    assertEquals(
        "{'user':'ann','call':'etcdserverpb.KV/Txn','keys':[{'op':'compare','key':'/c'},"
            + "{'op':'get','key':'/g','branch':'success'},"
            + "{'op':'put','key':'/p','branch':'failure.success'},"
            + "{'op':'delete','key':'/d','branch':'failure.failure'}],"
            + "'succeeded':false,'result':'ok','status':'OK','revision':7}",
        line(KvService.TXN, txn.failure(List.of(new RequestOp().requestTxn(inner)))));
  }

  @Test
  void aFilteredCallNamesOnlyWhatItsUserMayRead() {
    reply = Reply.of(new ChangeListResponse());
    readable = Optional.of(KeyRanges.of(List.of(below("/a/"), below("/c/"))));
    var history = new ChangeListRequest().key("/").rangeEnd("/c/m");
    assertHas(
        "[{'op':'get','key':'/a/','range_end':'/a0'},{'op':'get','key':'/c/','range_end':'/c/m'}]",
        line(HistoryService.CHANGE_LIST, history));
    assertHas(
        "[{'op':'get','key':'/a/1'}]",
        line(HistoryService.CHANGE_LIST, new ChangeListRequest().key("/a/1")));
    prefixes = List.of("/b/");
    assertEquals("", line(HistoryService.CHANGE_LIST, history));
    assertHas("'keys':[],", line(HistoryService.CHANGE_LIST, history.key("/b/").rangeEnd("/b0")));
  }

  @Test
  void aRefusalCountsForTheKeysOfItsLease() {
    prefixes = List.of("/leased/");
    assertEquals("", line(KvService.TXN, new TxnRequest().failure(put("/own", 1))));
    assertHas("'refused'", line(KvService.TXN, new TxnRequest().failure(put("/own", LEASE))));
    assertHas("'refused'", line(LockService.LOCK, new LockRequest().name("/own").lease(LEASE)));
    assertHas(
        "'refused'",
        line(ElectionService.CAMPAIGN, new CampaignRequest().name("/own").lease(LEASE)));
    assertHas(
        "'op':'list'",
        line(LeaseService.LEASE_TIME_TO_LIVE, new LeaseTimeToLiveRequest().id(LEASE).keys(true)));
    assertHas("'op':'revoke'", line(LeaseService.LEASE_REVOKE, new LeaseRevokeRequest().id(LEASE)));
    reply = Reply.of(new TxnResponse());
    assertEquals("", line(KvService.TXN, new TxnRequest().failure(put("/own", LEASE))));
  }

  @Test
  void changesOfRightsFailedLoginsAndUnreadCallsPassEveryPrefix() {
    prefixes = List.of("/b/");
    assertHas("'role':'r'", line(AuthService.ROLE_ADD, new AuthRoleAddRequest().name("r")));
    reply = EtcdError.AUTH_FAILED.reply();
    assertHas(
        "[],'name':'eve','result':'refused'",
        line(AuthService.AUTHENTICATE, new AuthenticateRequest().name("eve").password("secret")));
    level = AccessFilter.Level.WRITES;
    var quoting = new Status(Status.Code.INTERNAL, "secret");
    assertEquals(
        List.of(
            "{'user':'ann','call':'etcdserverpb.KV/Put','keys':[],'result':'failed','status':'INTERNAL','revision':1}"),
        lines(calls -> {
          calls.onEndedEarly(KvService.PUT.path(), FROM, quoting);
          calls.onEndedEarly(KvService.RANGE.path(), FROM, quoting);
        }));
  }

  @ParameterizedTest
  @CsvSource({
    "2748, 0000000000000abc",
    "-1, -000000000000001",
    "-9223372036854775808, -8000000000000000"
  })
  void aLeaseLooksAsEtcdctlPrintsIt(long id, String text) {
    assertHas("'lease':'" + text + "'", line(KvService.PUT, new PutRequest().key("k").lease(id)));
    reply = Reply.of(new LeaseGrantResponse().id(id));
    assertHas(
        "[],'id':'" + text + "','result'", line(LeaseService.LEASE_GRANT, new LeaseGrantRequest()));
  }

  @Test
  void otherNumbersHaveNoLeadingZeros() {
    assertHas(
        "'id':'abc'", line(ClusterService.MEMBER_REMOVE, new MemberRemoveRequest().id(0xabc)));
    assertHas(
        "'at_revision':'16'", line(KvService.RANGE, new RangeRequest().key("k").revision(16)));
    reply = Reply.of(new DeleteRangeResponse());
    assertHas("'deleted':0", line(KvService.DELETE_RANGE, new DeleteRangeRequest().key("k")));
    var two = new ResponseOp().responseDeleteRange(new DeleteRangeResponse().deleted(2));
    var inner = new ResponseOp().responseTxn(new TxnResponse().responses(List.of(two)));
    reply = Reply.of(new TxnResponse().responses(List.of(two, inner)));
    assertHas("'deleted':4", line(KvService.TXN, new TxnRequest()));
  }

  @Test
  void eachRenewalGetsOneLineWithItsResult() {
    List<String> lines =
        lines(calls -> {
          StreamedCall stream = calls.open(LeaseService.LEASE_KEEP_ALIVE, FROM, () -> {});
          List.of(LEASE, 1L, LEASE)
              .forEach(id -> stream.receive(new LeaseKeepAliveRequest().id(id)));
          assertTrue(stream.next().isPresent());
          stream.takeBack();
          assertTrue(stream.next().isPresent(), "the repeated response");
          assertTrue(stream.next().isPresent(), "the second response");
          stream.close();
        });
    assertEquals(
        List.of("OK", "NOT_FOUND", "CANCELED"),
        lines.stream().map(line -> line.replaceAll(".*'status':'(\\w+)'.*", "$1")).toList());
  }
}
