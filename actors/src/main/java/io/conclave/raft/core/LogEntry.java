package io.conclave.raft.core;

import static io.conclave.base.Require.require;

import io.conclave.base.Bytes;
import java.util.Optional;

/**
 * One entry of the replicated log.
 *
 * <p>Its position, request id and stamp are stored as flat fields, and their objects are created on
 * demand: a member keeps a hundred thousand entries, and the garbage collector copies each object.
 */
public record LogEntry(
    long term,
    long index,
    MemberId origin,
    long bootNonce,
    long counter,
    long clusterTime,
    long wallOffset,
    Payload payload) {

  /** The content of an entry, which determines its effect when it is applied. */
  public sealed interface Payload {
    /** A no-op. A new leader commits one first (§5.4.2, §8). */
    record Empty() implements Payload {}

    /** A command of the key space; opaque here, decoded only when applied. */
    record Command(Bytes bytes) implements Payload {}

    /** The first entry of a log: the configuration that the cluster begins with. */
    record Bootstrap(Membership membership) implements Payload {}

    /**
     * A configuration change.
     *
     * @param membership the whole configuration in force after it
     * @param change the step that led to it, for code that reacts to the change when it is applied
     */
    record Reconfigure(Membership membership, Membership.Change change) implements Payload {}
  }

  public LogEntry {
    require(index >= 1 && term >= 1, "invalid entry position %d/%d", term, index);
  }

  public LogEntry(LogPosition position, RequestId requestId, Stamp stamp, Payload payload) {
    this(
        position.term(),
        position.index(),
        requestId.origin(),
        requestId.bootNonce(),
        requestId.counter(),
        stamp.clusterTime(),
        stamp.wallOffset(),
        payload);
  }

  public LogPosition position() {
    return new LogPosition(term, index);
  }

  public RequestId requestId() {
    return new RequestId(origin, bootNonce, counter);
  }

  public Stamp stamp() {
    return new Stamp(clusterTime, wallOffset);
  }

  /** The configuration in force from this entry on, if it brings one. */
  public Optional<Membership> configuration() {
    return switch (payload) {
      case Payload.Bootstrap(Membership founders) -> Optional.of(founders);
      case Payload.Reconfigure(Membership after, Membership.Change change) -> Optional.of(after);
      case Payload.Empty empty -> Optional.empty();
      case Payload.Command command -> Optional.empty();
    };
  }
}
