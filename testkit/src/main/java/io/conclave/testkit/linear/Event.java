package io.conclave.testkit.linear;

/**
 * The call or the response of a completed operation, as a node of the checker's time-ordered list.
 */
final class Event {
  final Move move;
  final int number;
  final long instant;

  /** The matching response if this is a call; null if this is a response. */
  final Event response;

  Event previous;
  Event next;

  Event(Move move, int number, long instant, Event response) {
    this.move = move;
    this.number = number;
    this.instant = instant;
    this.response = response;
  }

  boolean isCall() {
    return response != null;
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
