package io.conclave.api.keys;

import io.conclave.json.JsonBytes;
import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.NodeView;
import io.conclave.net.grpc.LongResponses;
import io.conclave.net.http.ReadAhead;
import io.conclave.net.http.ResponseBudget;
import io.conclave.net.wire.StreamedBody;
import io.conclave.net.wire.TransferBudget.Reservation;
import io.conclave.reading.ValueReads;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Sends the v1 and v2 listings whose values are too many to load at once. Their text is written as
 * the client reads it, so its length is not known in advance, and an unreadable value aborts it.
 */
public final class LongListings {
  private final ResponseBudget budget;
  private final LongResponses responses;

  /** Writes the text of a listing. */
  @FunctionalInterface
  public interface Writer {
    /**
     * @param loaded iterates over the children of a directory, with the values of the files loaded
     */
    void write(JsonBytes json, Function<List<NodeView>, Iterator<NodeView>> loaded);
  }

  public LongListings(ResponseBudget budget, LongResponses responses) {
    this.budget = budget;
    this.responses = responses;
  }

  /** Whether {@link KeyGateway} has left the values of this result on disk. */
  public static boolean isLong(KeyEvent event) {
    return EventValues.isLongListing(event);
  }

  /**
   * Builds the response for a listing that {@link #isLong}.
   *
   * @param refusal builds an error response instead, if there is no memory for the listed nodes
   */
  public <A> A respond(
      KeyEvent listing,
      Writer writer,
      Function<StreamedBody, A> response,
      Function<String, A> refusal) {
    long bytes = EventValues.listedBytes(listing.node()) + LongResponses.SEND_BYTES_MIN;
    Optional<Reservation> reservation = budget.reserve(bytes);
    if (reservation.isEmpty()) {
      return refusal.apply(budget.refusalMessage(bytes));
    }
    return response.apply(
        responses
            .open(
                reservation,
                (pieceBytes, values, pieces) -> {
                  JsonBytes json = new JsonBytes(pieceBytes, pieces);
                  writer.write(json, nodes -> loaded(nodes, values));
                  pieces.accept(json.drain());
                })
            .orElseThrow());
  }

  private static Iterator<NodeView> loaded(List<NodeView> nodes, ReadAhead values) {
    return values.loaded(
        nodes.iterator(),
        node -> ValueReads.storedBytes(node.content()),
        EventValues::withValuesOrNull);
  }
}
