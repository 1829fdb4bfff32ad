package io.conclave.api.v3;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.access.AccessLine;
import io.conclave.net.access.AccessLine.Result;
import io.conclave.net.grpc.AlarmRequest;
import io.conclave.net.grpc.AuthRoleGrantPermissionRequest;
import io.conclave.net.grpc.AuthRoleRevokePermissionRequest;
import io.conclave.net.grpc.BrowseDiffRequest;
import io.conclave.net.grpc.BrowseKeysRequest;
import io.conclave.net.grpc.BrowseLeasesRequest;
import io.conclave.net.grpc.BrowseLocksRequest;
import io.conclave.net.grpc.BrowseRevisionsRequest;
import io.conclave.net.grpc.BrowseValueRequest;
import io.conclave.net.grpc.CampaignRequest;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.DeleteRangeRequest;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LeaderRequest;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseTimeToLiveRequest;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageType;
import io.conclave.net.grpc.ProclaimRequest;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.QuotaDeleteRequest;
import io.conclave.net.grpc.QuotaSetRequest;
import io.conclave.net.grpc.RangeRequest;
import io.conclave.net.grpc.RangeStreamResponse;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.ResignRequest;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.SnapshotRequest;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.TxnResponse;
import io.conclave.net.grpc.UnlockRequest;
import io.conclave.net.grpc.UsageGetRequest;
import io.conclave.net.grpc.WatchCreateRequest;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;

/** Describes v3 requests and their results for the access log. */
final class CallLines {
  private static final Bytes SLASH = Bytes.utf8("/");
  private static final String AUTH_SERVICE = "etcdserverpb.Auth/";

  /** The calls that change nothing that is stored, although they are not marked as reads. */
  private static final Set<String> NO_WRITES = Set.of("Authenticate", "Check", "Hash", "HashKV");

  /** They are recognized by their texts, because locks and elections give them another code. */
  private static final List<EtcdError> REFUSALS =
      List.of(
          EtcdError.AUTH_FAILED,
          EtcdError.INVALID_TOKEN,
          EtcdError.USER_EMPTY,
          EtcdError.PERMISSION_DENIED,
          EtcdError.OVER_QUOTA,
          EtcdError.NO_SPACE,
          EtcdError.TOO_MANY_REQUESTS,
          EtcdError.REQUEST_TOO_LARGE);

  /** The fields of requests that a line repeats. No other field may be read: it could be secret. */
  private static final Map<String, String> ARGUMENTS =
      Map.of(
          "name", "name",
          "user", "name",
          "role", "role",
          "ID", "id",
          "targetID", "id",
          "lease", "lease",
          "revision", "at_revision",
          "start_revision", "at_revision");

  private final LongFunction<Optional<KeyRange>> keysOfLease;

  /**
   * Creates the descriptions of one member.
   *
   * @param keysOfLease returns the smallest range with all keys of a lease
   */
  CallLines(LongFunction<Optional<KeyRange>> keysOfLease) {
    this.keysOfLease = keysOfLease;
  }

  AccessLine begin(Rpc<?, ?> call, Message request) {
    boolean isWrite =
        switch (request) {
          case TxnRequest decidedByItsOperations -> false;
          case AlarmRequest alarm -> alarm.actionNumber() != 0;
          default -> mayWrite(call);
        };
    var line = new AccessLine(Bytes.utf8(call.path()), isWrite);
    addKeys(line, request, "");
    addArguments(line, request);
    if (isWrite && call.path().startsWith(AUTH_SERVICE)) {
      line.markUnknownKeys();
    }
    return line;
  }

  static boolean mayWrite(Rpc<?, ?> call) {
    return !call.isRead() && !call.streams() && !NO_WRITES.contains(call.name());
  }

  private void addKeys(AccessLine line, Message request, String branch) {
    BiConsumer<String, KeyRange> to = (operation, keys) -> line.addKeys(operation, keys, branch);
    switch (request) {
      case RangeRequest get -> to.accept("get", new KeyRange(get.key(), get.rangeEnd()));
      case PutRequest put -> {
        line.markWrite();
        to.accept("put", KeyRange.of(put.key()));
      }
      case DeleteRangeRequest delete -> {
        line.markWrite();
        to.accept("delete", new KeyRange(delete.key(), delete.rangeEnd()));
      }
      case TxnRequest txn -> {
        txn.compare()
            .forEach(each -> to.accept("compare", new KeyRange(each.key(), each.rangeEnd())));
        String outer = branch.isEmpty() ? "" : branch + ".";
        addOperations(line, txn.success(), outer + "success");
        addOperations(line, txn.failure(), outer + "failure");
      }
      case WatchCreateRequest watch ->
          to.accept("watch", new KeyRange(watch.key(), watch.rangeEnd()));
      default -> addKeysOfOtherService(to, request);
    }
  }

  private void addOperations(AccessLine line, List<RequestOp> operations, String branch) {
    for (RequestOp operation : operations) {
      Optional.<Message>empty()
          .or(operation::requestPut)
          .or(operation::requestRange)
          .or(operation::requestDeleteRange)
          .or(operation::requestTxn)
          .ifPresent(inner -> addKeys(line, inner, branch));
    }
  }

  private void addKeysOfOtherService(BiConsumer<String, KeyRange> to, Message request) {
    switch (request) {
      case LockRequest lock -> to.accept("put", queueOf(lock.name()));
      case UnlockRequest unlock -> to.accept("delete", KeyRange.of(unlock.key()));
      case CampaignRequest campaign -> to.accept("put", queueOf(campaign.name()));
      case LeaderRequest leader -> to.accept("get", queueOf(leader.name()));
      case ProclaimRequest proclaim ->
          to.accept("put", KeyRange.of(proclaim.leaderOrEmpty().key()));
      case ResignRequest resign -> to.accept("delete", KeyRange.of(resign.leaderOrEmpty().key()));
      case LeaseRevokeRequest revoke ->
          keysOfLease.apply(revoke.id()).ifPresent(keys -> to.accept("revoke", keys));
      case LeaseTimeToLiveRequest ask when ask.keys() ->
          keysOfLease.apply(ask.id()).ifPresent(keys -> to.accept("list", keys));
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

  /** Ids are hexadecimal, as etcdctl prints them. */
  private static void addArguments(AccessLine line, Message message) {
    for (MessageType.Field field : message.type().fields()) {
      Object value = message.valueOrNull(field);
      String name = value == null ? null : ARGUMENTS.get(field.name());
      if (name != null && value instanceof Bytes text) {
        line.addArgument(message.type().name().startsWith("AuthRole") ? "role" : name, text);
      } else if (name != null && value instanceof Long number && number != 0) {
        int radix = name.equals("at_revision") ? 10 : 16;
        line.addArgument(name, Bytes.utf8(Long.toUnsignedString(number, radix)));
      }
    }
  }

  /** Adds what a successful response tells. */
  static void addResponse(AccessLine line, Message request, Message response) {
    if (response instanceof RangeStreamResponse part) {
      line.setRevision(part.rangeResponseOrEmpty().headerOrEmpty().revision());
    } else if (response.valueOrNull(response.type().fields().getFirst())
        instanceof ResponseHeader header) {
      line.setRevision(header.revision());
    }
    if (response instanceof TxnResponse txn) {
      line.setSucceeded(txn.succeeded());
    } else if (request instanceof LeaseGrantRequest grant && grant.id() == 0) {
      addArguments(line, response);
    }
  }

  static void end(AccessLine line, Status status) {
    if (status.code() == Status.Code.OK) {
      line.end(Result.OK, "OK", "");
      return;
    }
    if (EtcdError.AUTH_FAILED.isIn(status.message())) {
      line.markFailedLogin();
    }
    boolean isRefused =
        status.code() == Status.Code.RESOURCE_EXHAUSTED
            || REFUSALS.stream().anyMatch(error -> error.isIn(status.message()));
    line.end(isRefused ? Result.REFUSED : Result.FAILED, status.code().name(), status.message());
  }
}
