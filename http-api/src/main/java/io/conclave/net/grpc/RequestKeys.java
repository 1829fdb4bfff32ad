package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * A key or range that a v3 request names, for the access log and the log of requests.
 *
 * @param operation as in the field {@code op} of the access log
 * @param branch the branches of a transaction that lead to the operation, or else ""
 */
public record RequestKeys(String operation, KeyRange range, String branch) {
  private static final Bytes SLASH = Bytes.utf8("/");

  /** Returns all keys of a request. In a transaction, the comparisons come first. */
  public static List<RequestKeys> of(Message request) {
    List<RequestKeys> all = new ArrayList<>(2);
    add(all, request, "");
    return all;
  }

  public boolean isComparison() {
    return operation.equals("compare");
  }

  public boolean isWrite() {
    return operation.equals("put") || operation.equals("delete");
  }

  private static void add(List<RequestKeys> all, Message request, String branch) {
    BiConsumer<String, KeyRange> to =
        (operation, keys) -> all.add(new RequestKeys(operation, keys, branch));
    switch (request) {
      case RangeRequest get -> to.accept("get", new KeyRange(get.key(), get.rangeEnd()));
      case PutRequest put -> to.accept("put", KeyRange.of(put.key()));
      case DeleteRangeRequest delete ->
          to.accept("delete", new KeyRange(delete.key(), delete.rangeEnd()));
      case TxnRequest txn -> {
        txn.compare()
            .forEach(each -> to.accept("compare", new KeyRange(each.key(), each.rangeEnd())));
        addOperations(all, txn.success(), branch.isEmpty() ? "success" : branch + ".success");
        addOperations(all, txn.failure(), branch.isEmpty() ? "failure" : branch + ".failure");
      }
      case WatchRequest watch -> watch.createRequest().ifPresent(create -> add(all, create, ""));
      case WatchCreateRequest watch ->
          to.accept("watch", new KeyRange(watch.key(), watch.rangeEnd()));
      default -> addOfOtherService(to, request);
    }
  }

  private static void addOperations(
      List<RequestKeys> all, List<RequestOp> operations, String branch) {
    for (RequestOp operation : operations) {
      Optional.<Message>empty()
          .or(operation::requestPut)
          .or(operation::requestRange)
          .or(operation::requestDeleteRange)
          .or(operation::requestTxn)
          .ifPresent(inner -> add(all, inner, branch));
    }
  }

  private static void addOfOtherService(BiConsumer<String, KeyRange> to, Message request) {
    switch (request) {
      case LockRequest lock -> to.accept("put", queueOf(lock.name()));
      case UnlockRequest unlock -> to.accept("delete", KeyRange.of(unlock.key()));
      case CampaignRequest campaign -> to.accept("put", queueOf(campaign.name()));
      case LeaderRequest leader -> to.accept("get", queueOf(leader.name()));
      case ProclaimRequest proclaim ->
          to.accept("put", KeyRange.of(proclaim.leaderOrEmpty().key()));
      case ResignRequest resign -> to.accept("delete", KeyRange.of(resign.leaderOrEmpty().key()));
      case AuthRoleGrantPermissionRequest grant ->
          to.accept(
              "permission",
              new KeyRange(grant.permOrEmpty().key(), grant.permOrEmpty().rangeEnd()));
      case AuthRoleRevokePermissionRequest revoke ->
          to.accept("permission", new KeyRange(revoke.key(), revoke.rangeEnd()));
      case QuotaSetRequest quota -> to.accept("quota", KeyRange.withPrefix(quota.prefix()));
      case QuotaDeleteRequest quota -> to.accept("quota", KeyRange.withPrefix(quota.prefix()));
      case ChangeListRequest changes ->
          to.accept("get", new KeyRange(changes.key(), changes.rangeEnd()));
      case UsageGetRequest usage -> to.accept("list", KeyRange.withPrefix(usage.prefix()));
      case BrowseKeysRequest browse ->
          to.accept("get", KeyRange.withPrefix(browse.anywhere() ? Bytes.EMPTY : browse.prefix()));
      case BrowseRevisionsRequest browse -> to.accept("list", KeyRange.withPrefix(browse.prefix()));
      case BrowseValueRequest browse -> to.accept("get", KeyRange.of(browse.key()));
      case BrowseDiffRequest browse -> to.accept("get", KeyRange.of(browse.key()));
      case BrowseLeasesRequest browse -> to.accept("list", KeyRange.ALL);
      case BrowseLocksRequest browse -> to.accept("get", KeyRange.ALL);
      case SnapshotRequest snapshot -> to.accept("get", KeyRange.ALL);
      default -> {}
    }
  }

  private static KeyRange queueOf(Bytes name) {
    return KeyRange.withPrefix(name.concat(SLASH));
  }
}
