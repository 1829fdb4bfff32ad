package io.conclave.testkit.linear;

/**
 * The call or the response of a completed operation, as a node of the checker's time-ordered list.
 */
final class Event {
  final Move move;
  final int number;
  final long instant;

  /** The matching response if this is a call; null if this is a response. */
  final Event answer;

  Event previous;
  Event next;

  Event(Move move, int number, long instant, Event answer) {
    this.move = move;
    this.number = number;
    this.instant = instant;
    this.answer = answer;
  }

  boolean isCall() {
    return answer != null;
  }

  void unlink() {
    previous.next = next;
    if (next != null) {
      next.previous = previous;
    }
  }

  void relink() {
    previous.next = this;
    if (next != null) {
      next.previous = this;
    }
  }
}
