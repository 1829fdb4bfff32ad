package io.conclave.keyspace.tree;

import io.conclave.auth.AuthChange;
import java.util.List;

/** What became of one applied command, told to whoever proposed it. */
public sealed interface Outcome {
  /** The command took effect and made this event. */
  record Changed(KeyEvent event) implements Outcome {}

  /** The store refused; nothing changed but counters. */
  record Refused(V2Error error) implements Outcome {}

  /**
   * An internal command (expiry, publication, version, membership) took effect.
   *
   * @param index the store index after it; for a command of v3, the {@link KeySpace#revision}
   */
  record Done(long index) implements Outcome {}

  /**
   * A {@link Command.Operate} was carried out.
   *
   * @param result may have parts that are still to be {@linkplain KeyResult#resolved resolved}
   * @param revision of all its changes; the newest one if there are none
   * @param revisionBefore the newest one before its changes
   */
  record Operated(KeyResult result, long revision, long revisionBefore) implements Outcome {
    public Operated withResult(KeyResult changed) {
      return new Operated(changed, revision, revisionBefore);
    }
  }

  /**
   * What became of a {@link Command.KeepAlive}.
   *
   * @param seconds for how long each lease was renewed; 0 if there is none
   * @param index the {@link KeySpace#revision}
   */
  record Renewed(List<Long> seconds, long index) implements Outcome {
    public Renewed {
      seconds = List.copyOf(seconds);
    }
  }

  /** Why a command of v3 was not carried out; nothing changed. */
  enum Unfit implements Outcome {
    /** A put wants to keep a value that there is not. */
    KEY_NOT_FOUND,

    /** Its comparisons visit too many keys; before command version 6, any of its parts. */
    TOO_LARGE,

    LEASE_NOT_FOUND,
    LEASE_EXISTS,

    /** The lease has as many keys as it may have before command version 6. */
    LEASE_FULL,

    /** It has been compacted to there, or further. */
    COMPACTED,

    FUTURE_REVISION
  }

  /** Whoever asked for it may not do that now; nothing changed. */
  record Forbidden() implements Outcome {}

  /** What became of a {@link Command.ChangeAuth}. */
  record AuthChanged(AuthChange.Result result) implements Outcome {}
}
