package io.conclave.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.api.parallel.Resources;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/** Runs sample test classes in a JUnit engine of their own. */
@Tag("slow")
@ResourceLock(Resources.SYSTEM_ERR)
final class ConclaveExtensionTest {
  private static final List<Member> used = new ArrayList<>();

  static final class Shared {
    @RegisterExtension
    static final ConclaveExtension etcd =
        ConclaveExtension.builder().withClusterName("sample").build();

    @Test
    void passes() {
      used.add(etcd.member(0));
      etcd.advanceTime(Duration.ofSeconds(11));
    }

    @Test
    void isSkipped() {
      assumeTrue(etcd.members().isEmpty());
    }

    @Nested
    final class Inner {
      @Test
      void fails() {
        used.add(etcd.member(0));
        etcd.member(0).restart();
        throw new AssertionError("on purpose");
      }
    }
  }

  abstract static class Base {
    @RegisterExtension static final ConclaveExtension etcd = ConclaveExtension.builder().build();
  }

  /** JUnit constructs it before it calls the extension for the class. */
  @TestInstance(TestInstance.Lifecycle.PER_CLASS)
  static final class Derived extends Base {
    private final Member member = etcd.member(0);

    @Test
    void usesTheClusterOfItsConstructor() {
      assertTrue(member.isRunning());
      used.add(member);
    }
  }

  static final class OneEach {
    @RegisterExtension final ConclaveExtension etcd = ConclaveExtension.builder().build();

    /** This runs before JUnit calls the extension. */
    private final Member member = etcd.member(0);

    OneEach() {
      used.add(member);
    }

    @Test
    void runs() {
      assertSame(member, etcd.member(0));
    }

    @Test
    @EnabledIfSystemProperty(named = "never.set", matches = ".+")
    void isOnlyConstructed() {
      runs();
    }
  }

  @Test
  void aStaticClusterServesAllTestsAndPrintsOnlyTheLogOfAFailedOne() {
    var printed = new ByteArrayOutputStream();
    PrintStream err = System.err;
    System.setErr(new PrintStream(printed, true, UTF_8));
    try {
      assertEquals(1, run(Shared.class).getTotalFailureCount());
    } finally {
      System.setErr(err);
    }
    assertEquals(List.of(used.getFirst(), used.getFirst()), used);
    assertFalse(used.getFirst().isRunning());
    String log = printed.toString(UTF_8);
    assertEquals(
        List.of("Log of the cluster 'sample' during fails():"),
        log.lines().filter(line -> line.contains("'sample'")).toList());
    assertTrue(log.contains("test | stop etcd0"), log);
    assertTrue(log.contains("etcd0 | I elected leader leader=etcd0"), log);
    assertFalse(log.contains("advance time"), log);
  }

  @Test
  void anInstanceFieldGivesEachTestANewCluster() {
    assertEquals(1, run(OneEach.class).getTestsSucceededCount());
    assertEquals(2, Set.copyOf(used).size());
    assertTrue(used.stream().noneMatch(Member::isRunning));
  }

  @Test
  void aBaseClassStartsItsClusterAgainForTheNextClass() {
    for (int round = 0; round < 2; round++) {
      assertEquals(1, run(Derived.class).getTestsSucceededCount());
      assertFalse(used.getFirst().isRunning());
    }
  }

  private static TestExecutionSummary run(Class<?> sample) {
    used.clear();
    var summary = new SummaryGeneratingListener();
    var request =
        LauncherDiscoveryRequestBuilder.request().selectors(DiscoverySelectors.selectClass(sample));
    LauncherFactory.create().execute(request.build(), summary);
    return summary.getSummary();
  }
}
