package io.conclave.diagnosis;

import io.conclave.diagnosis.Diagnosis.State;

/** The first words of a {@link Diagnosis}, and the state that they stand for. */
public enum Verdict {
  HEALTHY("Healthy", State.HEALTHY),
  OPEN("Open to anonymous clients", State.HEALTHY),
  OPEN_WITH_FINDINGS(OPEN.text, State.NEEDS_ATTENTION),
  NEEDS_ATTENTION("Needs attention", State.NEEDS_ATTENTION),
  AT_RISK("At risk", State.AT_RISK),
  NO_LEADER("No leader", State.DOWN),
  NO_QUORUM("No quorum", State.DOWN);

  final String text;
  final State state;

  Verdict(String text, State state) {
    this.text = text;
    this.state = state;
  }
}
