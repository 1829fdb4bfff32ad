package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.time.LocalZone;
import io.conclave.display.ValueDiff;
import io.conclave.json.JsonDocument;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.time.ZoneId;
import java.util.List;
import java.util.Optional;
import tools.jackson.core.JsonGenerator;

/** Prints the changes of keys as they arrive. Remarks about the list go to standard error. */
public final class ChangeListing {
  private final Store store;
  private final Query query;
  private final ZoneId zone;
  private final PrintStream out;
  private final PrintStream err;
  private long printed;

  /**
   * Selects the changes that are listed, their order and their format.
   *
   * @param limit the maximum number of changes; 0 for all
   */
  public record Query(
      Scope scope,
      ChangeFilter filter,
      long limit,
      boolean oldestFirst,
      boolean diff,
      boolean json) {}

  public ChangeListing(Store store, Query query, ZoneId zone, PrintStream out, PrintStream err) {
    this.store = store;
    this.query = query;
    this.zone = zone;
    this.out = out;
    this.err = err;
  }

  public void print() throws StoreFailure, IOException {
    store.past().requireSupported(query.filter);
    History.Extent extent = store.past().extent(query.scope.keys());
    long first = firstRevision(extent.current());
    ChangeListRequest request =
        Store.changesOf(query.scope.keys())
            .newestFirst(!query.oldestFirst)
            .minRevision(first > extent.first() ? first : 0)
            .values(query.diff);
    if (query.filter.until().isPresent()) {
      request.maxRevision(Math.max(1, store.revisionAt(query.filter.until().get())));
    }
    boolean isFiltered = query.filter.hasUserOrAction();
    request.limit(isFiltered || !query.scope.isWholeRange() ? 0 : query.limit);
    String row = rowFormat(extent.current());
    long oldest = store.past().changes(request, change -> visit(change, row)).first();
    out.flush();
    if (printed == 0) {
      boolean isComplete =
          !isFiltered && query.filter.since().isEmpty() && query.filter.until().isEmpty();
      err.printf(
          "No %schanges of %s were found.%s%n",
          isComplete ? "" : "matching ", query.scope, isComplete ? query.scope.advice() : "");
    }
    if (!store.mayRead(query.scope)) {
      err.println("Keys that you may not read are not listed.");
    }
    if (first <= oldest && (query.oldestFirst || printed != query.limit || printed == 0)) {
      err.println(store.past().describeStart(oldest));
    }
  }

  /** The revision after the current one is allowed, so that a script can poll for changes. */
  private long firstRevision(long current) throws StoreFailure {
    if (query.filter.since().orElse(null) instanceof Moment.Revision(long first)
        && first != current + 1) {
      ChangeFilter.requireReached(first, current);
    }
    try {
      return query.filter.firstRevision(store);
    } catch (StoreFailure failure) {
      if (failure.isUnknownTime()) {
        return 0;
      }
      throw failure;
    }
  }

  /** After a restore, revisions are wider than their heading. */
  private String rowFormat(long current) {
    int revisionWidth = Math.max(9, Long.toString(current).length());
    int timeWidth = LocalZone.format(Instant.EPOCH, zone).length();
    return "%-" + revisionWidth + "s %-" + timeWidth + "s  %-12s %-8s %s%n";
  }

  private boolean visit(Change change, String row) throws IOException {
    String action = change.action();
    if (!query.scope.contains(change.key()) || !query.filter.matchesUserAndAction(change)) {
      return true;
    }
    if (query.json) {
      out.println(json(change));
    } else {
      printRow(change, action, row);
    }
    return ++printed != query.limit;
  }

  private void printRow(Change change, String action, String row) {
    if (printed == 0) {
      out.printf(row, "REVISION", "TIME", "USER", "ACTION", "KEY");
    }
    Bytes user = change.userBytes();
    out.printf(
        row,
        change.revision(),
        time(change, zone).orElse("-"),
        user.isEmpty() ? "-" : TerminalText.of(user).replace(" ", "\\x20"),
        action,
        TerminalText.of(change.key()));
    if (query.diff) {
      diff(change).forEach(line -> out.println("    " + TerminalText.line(line)));
    }
  }

  static Optional<String> time(Change change, ZoneId zone) {
    long time = change.time();
    return time == 0
        ? Optional.empty()
        : Optional.of(LocalZone.format(Instant.ofEpochMilli(time), zone));
  }

  private static List<String> diff(Change change) {
    return ValueDiff.between(change.prevKvOrEmpty().value(), change.kvOrEmpty().value());
  }

  /** Returns one line of JSON. Keys and values are in base64, as in the JSON of etcdctl. */
  private String json(Change change) {
    // Jackson's threshold for escapes cannot be set below the control character DEL.
    return JsonDocument.forTerminal(json -> writeFields(json, change)).replace("\177", "\\u007F");
  }

  private void writeFields(JsonGenerator json, Change change) {
    json.writeNumberProperty("revision", change.revision());
    json.writeStringProperty("time", time(change, zone).orElse(null));
    json.writeStringProperty("user", change.user());
    json.writeStringProperty("action", change.action());
    json.writeStringProperty("api", change.api());
    json.writeBinaryProperty("key", change.key().unsafeArray());
    writeValue(json, "value", change.kv(), change.valueSize());
    writeValue(json, "prev_value", change.prevKv(), change.prevValueSize());
    if (query.diff) {
      json.writeStringProperty("diff", String.join("\n", diff(change)));
    }
  }

  private void writeValue(JsonGenerator json, String name, Optional<KeyValue> state, long size) {
    if (state.isPresent()) {
      json.writeNumberProperty(name + "_size", size);
      if (query.diff) {
        json.writeBinaryProperty(name, state.get().value().unsafeArray());
      }
    }
  }
}
