package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.HistoryLimits;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.raft.core.Stamp;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the cost of applying a command, in allocated bytes: it is never much more than the size of
 * the command and of the data that it removes. Every member applies a logged command, and again at
 * each start, regardless of its heap size.
 */
final class CommandCostTest {
  private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

  private static final int DEPTH = HostileCommands.DEPTH;
  private static final String DEEP = ("/" + "d".repeat(99)).repeat(DEPTH);

  /**
   * Allowance per key component: a few copies of the directory and of the arrays that lead to it.
   */
  private static final long COMPONENT_BYTES = 2_000;

  /** Allowance per key byte, for successive copies. */
  private static final long KEY_COPIES = 20;

  /** Allowance per removed node, for the copies that the expiry index makes to remove it. */
  private static final long REMOVED_BYTES = 3_000;

  private static final long COMMAND_BYTES = 20_000;

  private KeySpace tree = KeySpace.initial(new HistoryLimits(1_000, 1 << 20));
  private Stamp now = new Stamp(1_000, V2Store.WALL_OFFSET);

  /** Warms up, because the first command of each kind loads classes. */
  @BeforeAll
  static void allKindsOnce() {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(0);
    CommandCostTest other = new CommandCostTest();
    for (int i = 0; i < 300; i++) {
      other.apply(HostileCommands.random(random));
    }
  }

  /** Returns the bytes that this thread allocates while {@code work} runs. */
  private static long allocated(Runnable work) {
    long before = THREADS.getCurrentThreadAllocatedBytes();
    work.run();
    return THREADS.getCurrentThreadAllocatedBytes() - before;
  }

  private Outcome apply(Command command) {
    KeySpace.Result result = tree.apply(command, now);
    tree = result.after();
    return result.outcome();
  }

  private static long deepBytes() {
    return COMMAND_BYTES + DEPTH * COMPONENT_BYTES + DEEP.length() * KEY_COPIES;
  }

  private void assertCheap(Runnable work) {
    long bytes = allocated(work);
    assertTrue(bytes <= deepBytes(), bytes + " bytes, allowed are " + deepBytes());
  }

  @Test
  void aDeepKeyCostsNoMoreThanItsLength() {
    apply(V2Store.set("/other", "x", 3_600));
    assertCheap(() -> apply(V2Store.set(DEEP, "x", 3_600)));
    assertCheap(() -> apply(V2Store.update(DEEP, "y", 3_600)));
    assertCheap(() -> apply(V2Store.create(DEEP + "/below/a/file", "z")));
    assertCheap(() -> tree.growth(V2Store.set(DEEP + "d/new", "z")));
    assertCheap(() -> apply(V2Store.deleteAll("/" + "d".repeat(99))));
    assertTrue(tree.nextExpiry().isPresent(), "the other key still has its deadline");
  }

  @Test
  void anExpiredDeepDirectoryCostsNoMoreThanItsLength() {
    apply(V2Store.mkdir("/" + "d".repeat(99), 1));
    apply(V2Store.set(DEEP, "x", 3_600));
    now = new Stamp(now.clusterTime() + 1_000, now.wallOffset());
    assertCheap(() -> apply(new Command.Sync()));
    assertTrue(tree.nextExpiry().isEmpty());
  }

  @Test
  void aDeepTreeIsListedAndRestoredAtTheCostOfItsLength() {
    apply(V2Store.set(DEEP, "x"));
    for (int i = 0; i < 10; i++) {
      apply(V2Store.set(DEEP + "/below/" + i, "x", 3_600));
    }
    assertCheap(() -> tree.get(KeyPath.ROOT, true, false, 0));
    KeySpace restored = KeySpaceProperties.madeAtOnce(tree);
    assertCheap(() -> KeySpaceProperties.madeAtOnce(tree));
    assertEquals(tree.treeBytes(), restored.treeBytes());
  }

  @Test
  void aLargeValueIsSharedByAllThatTellOfIt() {
    Command set =
        new Command.Set(KeyPath.of("/a"), HostileCommands.LARGE, false, Ttl.PERMANENT, false);
    Command swap = V2Store.swap("/a", "new", V2Store.value("old"));
    for (Command command :
        List.of(
            set,
            set,
            V2Store.refresh("/a", 5),
            swap,
            V2Store.deleteIf("/a", V2Store.value("old")),
            V2Store.delete("/a"))) {
      long bytes = allocated(() -> apply(command));
      assertTrue(bytes < COMMAND_BYTES, bytes + " bytes for " + command);
    }
  }

  @Test
  void aListingTakesWhatItIsSaidToTake() {
    for (int i = 0; i < 300; i++) {
      apply(V2Store.set("/l/" + i + "/" + "n".repeat(i) + "/file", "v".repeat(3 * i)));
    }
    apply(
        new Command.Set(
            KeyPath.of("/l/large"), HostileCommands.LARGE, false, Ttl.PERMANENT, false));
    for (boolean recursive : List.of(true, false)) {
      KeyPath key = KeyPath.of("/l");
      long said = tree.listedBytes(key, recursive, false);
      long taken = allocated(() -> tree.get(key, recursive, false, 0));
      assertTrue(taken / 2 < said && said < 2 * taken, "said " + said + ", taken " + taken);
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  @Tag("gate")
  void noCommandCostsMoreThanWhatItBringsAndRemoves(long seed) {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
    for (int i = 0; i < 1_500; i++) {
      now = new Stamp(now.clusterTime() + random.nextInt(400), now.wallOffset());
      Command command = HostileCommands.random(random);
      KeySpace before = tree;
      long bytes = costOf(command);
      KeyPath key = keyOf(command);
      long forKey = COMMAND_BYTES + key.depth() * COMPONENT_BYTES + key.length() * KEY_COPIES;
      if (bytes <= forKey) {
        continue; // Counting the removed nodes is slow, and could only raise the allowance.
      }
      long removed = Math.max(0, nodes(before) - nodes(tree));
      long allowed = forKey + removed * (REMOVED_BYTES + key.length());
      Supplier<String> context =
          () ->
              "seed %d: %d bytes, allowed are %d, %s of a key of %d components with %d bytes"
                  .formatted(
                      seed,
                      bytes,
                      allowed,
                      command.getClass().getSimpleName(),
                      key.depth(),
                      key.length());
      assertTrue(bytes <= allowed, context);
    }
  }

  /** Measures again if a class was loaded meanwhile, which costs much under the coverage agent. */
  private long costOf(Command command) {
    var classes = ManagementFactory.getClassLoadingMXBean();
    long loaded = classes.getTotalLoadedClassCount();
    KeySpace before = tree;
    long bytes = allocated(() -> apply(command));
    return classes.getTotalLoadedClassCount() == loaded
        ? bytes
        : allocated(() -> before.apply(command, now));
  }

  private static long nodes(KeySpace tree) {
    long nodes = 0;
    for (var all = tree.storedNodes(); all.hasNext(); all.next()) {
      nodes++;
    }
    return nodes;
  }

  private static KeyPath keyOf(Command command) {
    return switch (command) {
      case Command.Set set -> set.key();
      case Command.Update update -> update.key();
      case Command.CreateInOrder create -> create.parent();
      case Command.CompareAndSwap swap -> swap.key();
      case Command.CompareAndDelete delete -> delete.key();
      case Command.Delete delete -> delete.key();
      case Command other -> KeyPath.of(DEEP); // a Sync may expire one
    };
  }
}
