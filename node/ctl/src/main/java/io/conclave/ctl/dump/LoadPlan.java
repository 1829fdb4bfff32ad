package io.conclave.ctl.dump;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Expiring;
import io.conclave.ctl.history.Plan;
import io.conclave.ctl.history.PrefixCounts;
import io.conclave.ctl.history.Scope;
import io.conclave.ctl.history.Step;
import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.history.Store;
import io.conclave.ctl.history.StoreFailure;
import io.conclave.ctl.history.TerminalText;
import io.conclave.ctl.history.Undo.Consent;
import io.conclave.ctl.history.ValueSpool;
import io.conclave.ctl.keyfile.KeyFile;
import io.conclave.ctl.keyfile.MalformedKeyFile;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.Compare;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The writes that give the keys of a file their values, and delete those that it lacks. */
final class LoadPlan extends Plan {
  private static final String SPLIT_IT = "load the file in parts";

  /** Every member accepts a key of this length. */
  private static final int SHORT_KEY_BYTES = 256;

  private static final int WARNINGS_MAX = 20;

  /** The keys that had a lease when the file was written. They are neither written nor deleted. */
  final Set<Bytes> leasedInFile = new HashSet<>();

  /** The keys of the file that already have their values, in their order. */
  final List<Step> unchanged = new ArrayList<>();

  final LoadGuard guard;

  private final Load.Request request;
  private final ValuePages pages;
  private final Consumer<String> warnings;
  private final Set<Bytes> usedRenames = new HashSet<>();
  private int warned;
  private boolean isPartial;
  private Scope scope = Scope.prefix(Bytes.EMPTY);

  LoadPlan(
      Store store,
      Load.Request request,
      ValueSpool values,
      ValuePages pages,
      Consumer<String> warnings) {
    super(store, values, new Expiring.Skip());
    this.request = request;
    this.pages = pages;
    this.warnings = warnings;
    this.guard = new LoadGuard(this, request.pruned(), pages);
  }

  @Override
  protected List<Compare> guard() {
    return guard.compares();
  }

  @Override
  protected boolean stillHolds() throws StoreFailure, IOException {
    return guard.holds();
  }

  @Nullable Step unchangedOrNull(Bytes key) {
    int at =
        Collections.binarySearch(unchanged, new Step(key), Comparator.comparing(step -> step.key));
    return at < 0 ? null : unchanged.get(at);
  }

  /** Reads a key of the file, because a transaction without operations may be answered stale. */
  long currentRevision() throws StoreFailure {
    List<RequestOp> read =
        Stream.concat(steps.values().stream(), unchanged.stream())
            .limit(1)
            .map(step -> Store.range(Store.rangeOf(KeyRange.of(step.key)).countOnly(true)))
            .toList();
    return store.txn(new TxnRequest().success(read)).headerOrEmpty().revision();
  }

  /** Whether the user may write none of the keys that differ, as in a review. */
  boolean isReadOnly() {
    return steps.values().stream()
        .allMatch(step -> step.state == State.DENIED || step.state.protectsClient());
  }

  @Override
  public Scope scope() {
    return scope;
  }

  /**
   * etcd has no history but a watch of all keys, which would send all that the run has written. The
   * comparisons of the transactions protect the writes of other clients without it.
   */
  @Override
  protected boolean readsHistory(boolean hasWritten) throws StoreFailure {
    return !store.isEtcd() || (!hasWritten && store.mayReadAll());
  }

  /** Reads and checks the whole file. It sends no request. */
  void read(InputStream file) throws StoreFailure, IOException {
    try {
      KeyFile.read(file, new Entries());
    } catch (MalformedKeyFile malformed) {
      throw refusal(
          request.name()
              + ", "
              + (request.hidesValues() ? malformed.withoutValues() : malformed.getMessage()));
    } catch (IOException failed) {
      if (failed.getCause() instanceof StoreFailure tooMany) {
        throw tooMany;
      }
      throw failed;
    }
    for (Bytes old : request.renames().keySet()) {
      if (!usedRenames.contains(old) && !steps.isEmpty()) {
        throw refusal(
            "no key of the file begins with %s: correct --rename".formatted(TerminalText.of(old)));
      }
    }
    for (Bytes prefix : request.pruned()) {
      if (isPartial) {
        throw refusal("a limit has cut the file short, so nothing can be pruned: get all keys");
      }
      if (!hasKeyBelow(prefix)) {
        throw refusal(
            "the file has no key that begins with %s, so --prune would delete all: check the file and --rename, or use del --prefix"
                .formatted(TerminalText.of(prefix)));
      }
    }
  }

  private static StoreFailure refusal(String reason) {
    return new StoreFailure(TerminalText.line(reason) + ". Nothing was written.");
  }

  private boolean hasKeyBelow(Bytes prefix) {
    SortedMap<Bytes, Step> rest = steps.tailMap(prefix);
    return !rest.isEmpty() && rest.firstKey().startsWith(prefix);
  }

  private final class Entries implements KeyFile.Visitor {
    @Override
    public void entry(Bytes name, Bytes value, long line) throws IOException {
      Bytes key = renamed(name);
      if (key.isEmpty()) {
        throw new MalformedKeyFile(line, "a key must not be empty");
      }
      if (steps.containsKey(key)) {
        throw new MalformedKeyFile(
            line,
            "the key %s is a duplicate%s: keep one of its lines"
                .formatted(
                    TerminalText.of(key), request.renames().isEmpty() ? "" : " after --rename"));
      }
      try {
        add(key, SPLIT_IT).valueOrNull = values.add(value);
      } catch (StoreFailure tooMany) {
        throw new IOException(tooMany);
      }
    }

    @Override
    public void leased(Bytes name) {
      leasedInFile.add(renamed(name));
    }

    @Override
    public void warning(long line, String text) {
      if (++warned <= WARNINGS_MAX) {
        warnings.accept("%s, line %d: %s".formatted(request.name(), line, text));
      } else if (warned == WARNINGS_MAX + 1) {
        warnings.accept("further warnings are not shown");
      }
    }

    @Override
    public void partial() {
      isPartial = true;
    }

    /** Replaces the longest of the prefixes that the key has. */
    private Bytes renamed(Bytes key) {
      Optional<Map.Entry<Bytes, Bytes>> rename =
          request.renames().entrySet().stream()
              .filter(each -> key.startsWith(each.getKey()))
              .max(Comparator.comparingInt(each -> each.getKey().length()));
      rename.ifPresent(each -> usedRenames.add(each.getKey()));
      return rename
          .map(each -> each.getValue().concat(key.slice(each.getKey().length(), key.length())))
          .orElse(key);
    }
  }

  /** Keeps the steps of the keys that differ in the cluster, and checks that all can be written. */
  void compareWithCluster() throws StoreFailure, IOException {
    revision = currentRevision();
    List<Bytes> inFile = List.copyOf(steps.keySet());
    for (Bytes prefix : request.pruned()) {
      addDeletes(prefix);
    }
    pages.read(inFile, ValuePages::each, this::compare);
    if (store.isEtcd()) {
      // etcd 3.7 lists keys without their leases.
      List<Bytes> deleted = matching(Step::isDelete).stream().map(step -> step.key).toList();
      pages.read(deleted, ValuePages::each, this::compare);
    }
    if (steps.isEmpty()) {
      return;
    }
    scope = Scope.prefix(PrefixCounts.sharedDirectory(steps.firstKey(), steps.lastKey()));
    leaveAloneExpiring();
    checkPermissions(matching(Step::isPending));
    if (!isReadOnly()) {
      fitIntoTransactions(
          store.isEtcd() ? Optional.empty() : store.live().extent(scope.keys()).limits(),
          guard.size());
      requireUsableKeys();
    }
  }

  /** A dry run takes a user who may write none of the first thousand keys for a reader. */
  private void checkPermissions(List<Step> pending) throws StoreFailure {
    if (findDenied(pending)) {
      return;
    }
    boolean isReader =
        pending.getFirst().state == State.DENIED
            && pending.stream()
                .dropWhile(step -> step.state == State.DENIED)
                .allMatch(Step::isPending);
    if (request.consent() != Consent.DRY_RUN || !isReader) {
      throw deniedInManyParts();
    }
    pending.forEach(step -> step.state = State.DENIED);
  }

  private void addDeletes(Bytes prefix) throws StoreFailure {
    var pages = new KeyPages(store, KeyRange.withPrefix(prefix), revision);
    for (List<KeyValue> page = pages.next(); !page.isEmpty(); page = pages.next()) {
      for (KeyValue now : page) {
        if (!steps.containsKey(now.key()) && !leasedInFile.contains(now.key())) {
          record(now, add(now.key(), SPLIT_IT));
        }
      }
    }
  }

  private void compare(KeyValue now) throws IOException {
    Step step = Objects.requireNonNull(steps.get(now.key()));
    record(now, step);
    if (hasPlannedValue(step, now)) {
      steps.remove(step.key);
      unchanged.add(step);
    }
  }

  private static void record(KeyValue now, Step step) {
    step.modRevision = now.modRevision();
    step.currentLease = now.lease();
    step.currentBytes = now.value().length();
  }

  /** A write would take such a key from the client that keeps it alive. */
  private void leaveAloneExpiring() throws StoreFailure {
    TtlKeys expiringKeys =
        TtlKeys.find(
            store,
            request.pruned().stream().map(KeyRange::withPrefix).toList(),
            List.copyOf(steps.keySet()));
    for (Step step : steps.values()) {
      if (step.currentLease != 0) {
        step.state = State.HELD_BY_LEASE;
      } else if (expiringKeys.contains(step.key)) {
        step.state = State.HELD_BY_TTL;
      }
    }
  }

  /** A member checks the keys of both branches, but never takes this one. */
  private void requireUsableKeys() throws StoreFailure {
    Optional<Step> longest =
        matching(Step::isPending).stream().max(Comparator.comparingInt(step -> step.key.length()));
    if (longest.isPresent() && longest.get().key.length() > SHORT_KEY_BYTES && !store.isEtcd()) {
      try {
        store.txn(
            new TxnRequest()
                .failure(
                    List.of(new RequestOp().requestPut(new PutRequest().key(longest.get().key)))));
      } catch (StoreFailure failure) {
        if (failure.isKeyTooLong()) {
          longest.get().state = State.KEY_TOO_LONG;
        }
      }
    }
  }
}
