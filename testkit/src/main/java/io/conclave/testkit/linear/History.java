package io.conclave.testkit.linear;

import io.conclave.testkit.linear.Operation.Action;
import io.conclave.testkit.linear.Operation.Result;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/** Records the operations of concurrent clients for {@link LinearizabilityChecker}. Thread-safe. */
public final class History {
  private final AtomicLong clock = new AtomicLong();
  private final ConcurrentLinkedQueue<Operation> ended = new ConcurrentLinkedQueue<>();

  /** An operation that awaits its response. Call {@link #returned} exactly once. */
  public final class Pending {
    private final int process;
    private final String key;
    private final Action action;
    private final long invoked = clock.incrementAndGet();

    private Pending(int process, String key, Action action) {
      this.process = process;
      this.key = key;
      this.action = action;
    }

    /** Records the result. Call it as soon as the response arrives. */
    public void returned(Result result) {
      long returned = result instanceof Result.Unknown ? Long.MAX_VALUE : clock.incrementAndGet();
      ended.add(new Operation(process, key, action, result, invoked, returned));
    }
  }

  /** Records the start of an operation. Call it right before sending the request. */
  public Pending invoke(int process, String key, Action action) {
    return new Pending(process, key, action);
  }

  /** Returns all ended operations in order of invocation. */
  public List<Operation> operations() {
    return ended.stream().sorted(Comparator.comparingLong(Operation::invoked)).toList();
  }

  /** Groups the operations by register. A history is linearizable if that of each register is. */
  public Map<String, List<Operation>> byKey() {
    return operations().stream()
        .collect(Collectors.groupingBy(Operation::key, TreeMap::new, Collectors.toList()));
  }
}
