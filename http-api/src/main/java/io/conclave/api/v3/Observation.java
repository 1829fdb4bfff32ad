package io.conclave.api.v3;

import io.conclave.api.v3.Reads.Permission;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.keyspace.state.ReadView;
import io.conclave.net.grpc.LeaderRequest;
import io.conclave.net.grpc.LeaderResponse;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Status;
import io.conclave.net.grpc.StreamedCall;
import io.conclave.watch.range.WatchResponse;
import java.util.Optional;

/**
 * The call {@code Observe}: sends the leader of an election, and each change of the leader or its
 * value. A client that reads slowly gets only the latest.
 */
final class Observation implements StreamedCall {
  private final Reads reads;
  private final Caller caller;
  private final WatchCall watch;
  private final ReplyHeader header;
  private Optional<Bytes> name = Optional.empty();
  private long sentRevision;
  private Optional<Status> refusal = Optional.empty();

  /**
   * @param watch only wakes the client's connection; its events are discarded
   */
  Observation(Reads reads, Caller caller, WatchCall watch, ReplyHeader header) {
    this.reads = reads;
    this.caller = caller;
    this.watch = watch;
    this.header = header;
  }

  /** The call has one request, so further ones are ignored. */
  @Override
  public void receive(Message request) {
    if (name.isEmpty()) {
      name = Optional.of(((LeaderRequest) request).name());
      createWatch();
    }
  }

  private void createWatch() {
    watch.watch(LockQueue.all(name.orElseThrow()), 0);
  }

  @Override
  public Optional<Message> next() {
    if (name.isEmpty() || refusal.isPresent()) {
      return Optional.empty();
    }
    for (var next = watch.nextResponse(); next.isPresent(); next = watch.nextResponse()) {
      switch (next.get()) {
        case WatchResponse.Canceled canceled when canceled.compacted() > 0 -> createWatch();
        case WatchResponse.Canceled canceled -> refusal = Optional.of(V3Access.refusal(caller));
        case WatchResponse.Refused refused -> refusal = Optional.of(V3Access.refusal(caller));
        default -> {}
      }
    }
    return end().isPresent() ? Optional.empty() : changedLeader(name.get());
  }

  private Optional<Message> changedLeader(Bytes election) {
    try {
      ReadView tree = reads.newest(caller, Permission.toRead(LockQueue.all(election)));
      Optional<Message> leader =
          ElectionCalls.leader(tree, election, header)
              .filter(found -> revision(found) != sentRevision);
      leader.ifPresent(found -> sentRevision = revision(found));
      return leader;
    } catch (Refused refused) {
      refusal = Optional.of(refused.status());
      return Optional.empty();
    }
  }

  @Override
  public void takeBack() {
    sentRevision = 0;
  }

  private static long revision(Message leader) {
    return ((LeaderResponse) leader).kv().orElseThrow().modRevision();
  }

  @Override
  public Optional<Status> end() {
    return refusal.or(watch::end);
  }

  @Override
  public void close() {
    watch.close();
  }
}
