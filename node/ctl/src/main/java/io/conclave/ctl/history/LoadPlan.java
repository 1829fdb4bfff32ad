package io.conclave.ctl.history;

import io.conclave.base.Bytes;
import io.conclave.ctl.history.Step.State;
import io.conclave.ctl.keyfile.KeyFile;
import io.conclave.ctl.keyfile.MalformedKeyFile;
import io.conclave.ctl.process.Failure;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.RequestOp;
import io.conclave.net.grpc.TxnRequest;
import java.io.IOException;
import java.io.InputStream;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/** The writes that give the keys of a file their values, and delete those that it lacks. */
final class LoadPlan extends Plan {
  private static final String SPLIT_IT = "load the file in parts";

  /** Every member accepts a key of this length. */
  private static final int SHORT_KEY_BYTES = 256;

  /** The keys that had a lease when the file was written. They are neither written nor deleted. */
  final Set<Bytes> leasedInFile = new HashSet<>();

  /** The number of keys of the file that already have their values. */
  long unchanged;

  private final Load.Request request;
  private final Set<Bytes> usedRenames = new HashSet<>();
  private boolean isPartial;
  private Scope scope = Scope.prefix(Bytes.EMPTY);

  LoadPlan(Store store, Load.Request request, ValueSpool values) {
    super(store, values, new Expiring.Skip());
    this.request = request;
  }

  @Override
  Scope scope() {
    return scope;
  }

  /**
   * etcd has no history but a watch of all keys, which would send all that the run has written. The
   * comparisons of the transactions protect the writes of other clients without it.
   */
  @Override
  boolean readsHistory(boolean hasWritten) throws StoreFailure {
    return !store.isEtcd() || (!hasWritten && store.mayReadAll());
  }

  /** Reads and checks the whole file. It sends no request. */
  void read(InputStream file) throws StoreFailure, IOException {
    try {
      KeyFile.read(file, new Entries());
    } catch (MalformedKeyFile malformed) {
      throw refusal(request.name() + ", " + malformed.getMessage());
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
  void compareWithCluster() throws StoreFailure, Failure, IOException {
    // A transaction without operations needs no permission for any key.
    revision = store.txn(new TxnRequest()).headerOrEmpty().revision();
    List<Bytes> inFile = List.copyOf(steps.keySet());
    for (Bytes prefix : request.pruned()) {
      addDeletes(prefix);
    }
    try (var pages = new ValuePages(store)) {
      pages.read(inFile, ValuePages::each, this::compare);
      if (store.isEtcd()) {
        // etcd 3.7 lists keys without their leases.
        List<Bytes> deleted = matching(Step::isDelete).stream().map(step -> step.key).toList();
        pages.read(deleted, ValuePages::each, this::compare);
      }
    }
    if (steps.isEmpty()) {
      return;
    }
    scope = Scope.prefix(PrefixCounts.sharedDirectory(steps.firstKey(), steps.lastKey()));
    leaveAloneExpiring();
    leaveOutDenied(matching(Step::isPending));
    fitIntoTransactions(
        store.isEtcd() ? Optional.empty() : store.live().extent(scope.keys()).limits());
    requireUsableKeys();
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
    if (hasPlannedValue(step, now)) {
      remove(step);
      unchanged++;
    } else {
      record(now, step);
    }
  }

  private static void record(KeyValue now, Step step) {
    step.modRevision = now.modRevision();
    step.currentLease = now.lease();
    step.currentBytes = now.value().length();
  }

  /** A write would take such a key from the client that keeps it alive. */
  private void leaveAloneExpiring() throws StoreFailure {
    TtlKeys expiringKeys = TtlKeys.find(store, this::hasKeyBelow);
    for (Step step : steps.values()) {
      if (step.currentLease != 0) {
        step.state = State.HELD_BY_LEASE;
      } else if (expiringKeys.hasOwnTtl(step.key) || expiringKeys.isBelowTtl(step.key)) {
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
