package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class RequestKeysTest {
  private static final KeyRange KEY = KeyRange.of(Bytes.utf8("k"));
  private static final KeyRange PREFIX = KeyRange.withPrefix(Bytes.utf8("k"));
  private static final KeyRange QUEUE = KeyRange.withPrefix(Bytes.utf8("k/"));

  private static void assertKeys(String operation, KeyRange keys, Message... requests) {
    for (Message request : requests) {
      assertEquals(
          List.of(new RequestKeys(operation, keys, "")),
          RequestKeys.of(request),
          request.type().name());
    }
  }

  @Test
  void eachServiceNamesItsKeys() {
    var leader = new LeaderKey().key("k");
    assertKeys("put", QUEUE, new LockRequest().name("k"), new CampaignRequest().name("k"));
    assertKeys("put", KEY, new ProclaimRequest().leader(leader));
    assertKeys("delete", KEY, new UnlockRequest().key("k"), new ResignRequest().leader(leader));
    assertKeys("get", QUEUE, new LeaderRequest().name("k"));
    assertKeys(
        "get",
        KEY,
        new ChangeListRequest().key("k"),
        new BrowseValueRequest().key("k"),
        new BrowseDiffRequest().key("k"));
    assertKeys("get", PREFIX, new BrowseKeysRequest().prefix("k"));
    assertKeys(
        "get",
        KeyRange.ALL,
        new BrowseKeysRequest().prefix("k").anywhere(true),
        new BrowseLocksRequest(),
        new SnapshotRequest());
    assertKeys(
        "list",
        PREFIX,
        new UsageGetRequest().prefix("k"),
        new BrowseRevisionsRequest().prefix("k"));
    assertKeys("list", KeyRange.ALL, new BrowseLeasesRequest());
    assertKeys(
        "quota", PREFIX, new QuotaSetRequest().prefix("k"), new QuotaDeleteRequest().prefix("k"));
    assertKeys(
        "permission",
        KEY,
        new AuthRoleGrantPermissionRequest().perm(new Permission().key("k")),
        new AuthRoleRevokePermissionRequest().key("k"));
    assertKeys("watch", KEY, new WatchRequest().createRequest(new WatchCreateRequest().key("k")));
  }

  @Test
  void theLogOfRequestsPrefersAnOperationToAComparison() {
    var txn = new TxnRequest().compare(List.of(new Compare().key("c"), new Compare().key("d")));
    assertEquals(Optional.of(KeyRange.of(Bytes.utf8("c"))), CallTraits.keys(txn));
    var put = new RequestOp().requestPut(new PutRequest().key("k"));
    assertEquals(Optional.of(KEY), CallTraits.keys(txn.failure(List.of(put))));
  }
}
