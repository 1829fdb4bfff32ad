package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.api.v3.response.ResultMemory;
import io.conclave.auth.AccessRule;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.PrefixQuota;
import io.conclave.keyspace.state.ClientView;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.QuotaDeleteRequest;
import io.conclave.net.grpc.QuotaDeleteResponse;
import io.conclave.net.grpc.QuotaListRequest;
import io.conclave.net.grpc.QuotaListResponse;
import io.conclave.net.grpc.QuotaService;
import io.conclave.net.grpc.QuotaSetRequest;
import io.conclave.net.grpc.QuotaSetResponse;
import io.conclave.net.grpc.QuotaUse;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.http.ResponseBudget;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;

/** The service {@code Quota}, which etcd does not have: root sets, removes and lists quotas. */
public final class QuotaCalls {
  /** The heap of the message for one quota, without its prefix. */
  private static final long MESSAGE_BYTES = 200;

  private final Reads reads;
  private final Writes writes;
  private final ResponseBudget budget;
  private final ReplyHeader header;

  public QuotaCalls(KeyGateway keys, V3Access access, ResponseBudget budget, ReplyHeader header) {
    this.reads = new Reads(keys, access);
    this.writes = new Writes(keys, access);
    this.budget = budget;
    this.header = header;
  }

  CompletionStage<Reply> handle(Message request, Credentials from) {
    return switch ((QuotaService.Request) request) {
      case QuotaSetRequest set ->
          set.limitBytes() > 0
              ? change(
                  set.prefix(), set.limitBytes(), from, at -> new QuotaSetResponse().header(at))
              : Reply.now(EtcdError.QUOTA_NOT_POSITIVE.reply());
      case QuotaDeleteRequest delete ->
          change(delete.prefix(), 0, from, at -> new QuotaDeleteResponse().header(at));
      case QuotaListRequest list ->
          list.serializable()
              ? reads.serializable(from, QuotaCalls::isRoot, this::list)
              : reads.linearizable(from, QuotaCalls::isRoot, this::list);
    };
  }

  private static boolean isRoot(ClientView tree, Caller caller) {
    return !tree.auth().isEnabled() || AccessRule.isRoot(tree.auth(), caller);
  }

  private CompletionStage<Reply> change(
      Bytes prefix, long limitBytes, Credentials from, Function<ResponseHeader, Message> response) {
    Optional<String> problem = PrefixQuota.problemOf(prefix);
    if (problem.isPresent()) {
      return Reply.now(EtcdError.INVALID.reply(problem.get()));
    }
    return writes.write(
        from,
        new Command.SetQuota(prefix, limitBytes),
        done -> Reply.of(response.apply(header.at(((Outcome.Done) done).index()))));
  }

  private CompletionStage<Reply> list(ClientView tree) {
    List<QuotaUse> uses = uses(tree, prefix -> true);
    var response = new QuotaListResponse().header(header.at(tree.revision())).quotas(uses);
    return Reply.now(ResultMemory.reply(budget, bytesOf(uses), () -> response));
  }

  /** Returns the figures of the quotas whose prefixes are selected. */
  static List<QuotaUse> uses(ClientView tree, Predicate<Bytes> selected) {
    return tree.quotas().list().stream()
        .filter(quota -> selected.test(quota.prefix()))
        .map(quota ->
            new QuotaUse()
                .prefix(quota.prefix())
                .limitBytes(quota.limitBytes())
                .usedBytes(tree.usedBytes(quota))
                .refusals(quota.refusals()))
        .toList();
  }

  /** Estimates the heap that a response needs for these figures. */
  static long bytesOf(List<QuotaUse> uses) {
    return uses.stream().mapToLong(use -> MESSAGE_BYTES + 2L * use.prefix().length()).sum();
  }
}
