package io.conclave.api.v3;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.access.AccessLine;
import io.conclave.net.access.AccessLine.Result;
import io.conclave.net.grpc.AlarmRequest;
import io.conclave.net.grpc.CampaignRequest;
import io.conclave.net.grpc.DeleteRangeResponse;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LeaseGrantRequest;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseKeepAliveResponse;
import io.conclave.net.grpc.LeaseRevokeRequest;
import io.conclave.net.grpc.LeaseTimeToLiveRequest;
import io.conclave.net.grpc.LockRequest;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.MessageType;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RangeStreamResponse;
import io.conclave.net.grpc.RequestKeys;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.TxnRequest;
import io.conclave.net.grpc.TxnResponse;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongFunction;
import java.util.stream.Stream;

/** Describes v3 requests and their results for the access log. */
final class CallLines {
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
    addKeys(line, request);
    addArguments(line, request);
    if (isWrite && call.path().startsWith(AUTH_SERVICE)) {
      line.markUnknownKeys();
    }
    return line;
  }

  static boolean mayWrite(Rpc<?, ?> call) {
    return !call.isRead() && !call.streams() && !NO_WRITES.contains(call.name());
  }

  private void addKeys(AccessLine line, Message request) {
    for (RequestKeys keys : RequestKeys.of(request)) {
      line.addKeys(keys.operation(), keys.range(), keys.branch());
      if (keys.isWrite()) {
        line.markWrite();
      }
    }
    if (request instanceof LeaseRevokeRequest revoke) {
      keysOfLease.apply(revoke.id()).ifPresent(keys -> line.addKeys("revoke", keys, ""));
    } else if (request instanceof LeaseTimeToLiveRequest ask && ask.keys()) {
      keysOfLease.apply(ask.id()).ifPresent(keys -> line.addKeys("list", keys, ""));
    }
  }

  /** A request that uses a lease needs the permissions for all keys of that lease. */
  void addPossibleCauses(AccessLine line, Message refused) {
    switch (refused) {
      case LeaseKeepAliveRequest renew -> addLease(line, renew.id());
      case PutRequest put -> addLease(line, put.lease());
      case LockRequest lock -> addLease(line, lock.lease());
      case CampaignRequest campaign -> addLease(line, campaign.lease());
      case TxnRequest txn ->
          Stream.concat(txn.success().stream(), txn.failure().stream())
              .flatMap(each ->
                  Optional.<Message>empty().or(each::requestPut).or(each::requestTxn).stream())
              .forEach(inner -> addPossibleCauses(line, inner));
      default -> {}
    }
  }

  private void addLease(AccessLine line, long id) {
    keysOfLease.apply(id).ifPresent(line::addPossibleKeys);
  }

  private static void addArguments(AccessLine line, Message message) {
    for (MessageType.Field field : message.type().fields()) {
      Object value = message.valueOrNull(field);
      String name = value == null ? null : ARGUMENTS.get(field.name());
      if (name != null && value instanceof Bytes text) {
        line.addArgument(message.type().name().startsWith("AuthRole") ? "role" : name, text);
      } else if (name != null && value instanceof Long number && number != 0) {
        boolean isLease = name.equals("lease") || message.type().name().startsWith("Lease");
        line.addArgument(
            name,
            Bytes.utf8(
                name.equals("at_revision")
                    ? Long.toUnsignedString(number)
                    : isLease ? leaseText(number) : Long.toHexString(number)));
      }
    }
  }

  /** etcdctl prints a lease with Go's {@code %016x}, whose sign takes the place of a digit. */
  private static String leaseText(long id) {
    String digits = HexFormat.of().toHexDigits(Math.abs(id));
    return id >= 0 ? digits : "-" + digits.replaceFirst("^0", "");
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
      deletes(txn).reduce(Long::sum).ifPresent(line::setDeleted);
    } else if (response instanceof DeleteRangeResponse done) {
      line.setDeleted(done.deleted());
    } else if (request instanceof LeaseGrantRequest grant && grant.id() == 0) {
      addArguments(line, response);
    }
  }

  private static Stream<Long> deletes(TxnResponse txn) {
    return txn.responses().stream()
        .flatMap(each ->
            each.responseTxn()
                .map(CallLines::deletes)
                .orElseGet(
                    () -> each.responseDeleteRange().map(DeleteRangeResponse::deleted).stream()));
  }

  /** The response to a renewal reports a missing lease only by its TTL. */
  static Status statusOf(Message response) {
    return response instanceof LeaseKeepAliveResponse renewed && renewed.ttl() <= 0
        ? EtcdError.LEASE_NOT_FOUND.status()
        : Status.OK;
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
