package io.conclave.member.agreement;

import io.conclave.member.recovery.StateRules.Finding;
import java.util.Optional;

/**
 * The result of a member's latest comparison with the others.
 *
 * @param index the log index at which the states were compared; 0 if this process has compared none
 */
public record Agreement(Verdict verdict, long index) {
  public static final Agreement UNCHECKED = new Agreement(Verdict.UNCHECKED, 0);

  /** The error that the clients of a member get while it differs. */
  public static final String REFUSAL =
      "the data of this member differs from the majority's: use another member until this one has"
          + " fetched their data";

  /** How the member's hash relates to those of the voters. */
  public enum Verdict {
    UNCHECKED,
    /** A majority of the voters has this member's hash. */
    AGREES,
    /**
     * The hashes are not all equal, and none has an independent majority. The member keeps serving.
     */
    NO_MAJORITY,
    /** A majority of the voters has one other hash. The member serves no keys. */
    DIFFERS
  }

  public boolean differs() {
    return verdict == Verdict.DIFFERS;
  }

  public boolean lacksMajority() {
    return verdict == Verdict.NO_MAJORITY;
  }

  Finding alarm() {
    return switch (verdict) {
      case UNCHECKED, AGREES -> Finding.NOTHING;
      case DIFFERS -> Finding.DIFFERS;
      case NO_MAJORITY -> Finding.NO_MAJORITY;
    };
  }

  /** Returns the cause and the remedy if this result raises the alarm CORRUPT. */
  public Optional<String> problem() {
    return switch (verdict) {
      case UNCHECKED, AGREES -> Optional.empty();
      case DIFFERS -> Optional.of(REFUSAL);
      case NO_MAJORITY ->
          Optional.of(
              "the members have different data, and no majority agrees: start the members that are"
                  + " down, or back up each member and replace those with wrong data");
    };
  }
}
