package io.conclave.junit;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestInstancePreDestroyCallback;
import org.opentest4j.TestAbortedException;

/**
 * A {@link ConclaveCluster} that JUnit starts and closes. In a static field it serves all tests of
 * the class, including nested ones; in an instance field each test gets a new cluster.
 *
 * {@snippet :
 * @RegisterExtension
 * static final ConclaveExtension etcd = ConclaveExtension.builder().withNodes(3).build();
 * }
 *
 * <p>The members' log is printed to {@code System.err} only when a test fails.
 */
public final class ConclaveExtension extends ConclaveCluster
    implements BeforeAllCallback,
        AfterAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        TestInstancePreDestroyCallback {
  private final boolean resets;

  /** The classes and tests that use the cluster now, each with the log's position at its start. */
  private final Map<String, Long> users = new HashMap<>();

  ConclaveExtension(ClusterBuilder.Plan plan, boolean resets) {
    super(plan);
    this.resets = resets;
  }

  /** Returns this cluster, for tests that were written for jetcd's extension. */
  public ConclaveCluster cluster() {
    return this;
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    enter(context);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    enter(context);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    if (leave(context) && resets) {
      reset();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    leave(context);
  }

  /** Ends a cluster that the constructor of a disabled test has started. */
  @Override
  public synchronized void preDestroyTestInstance(ExtensionContext context) {
    if (users.isEmpty()) {
      endMembers();
    }
  }

  private synchronized void enter(ExtensionContext context) {
    users.put(context.getUniqueId(), lines().position());
    open();
  }

  /** Reports a failure, and ends the cluster after its last user. Returns whether it still runs. */
  private synchronized boolean leave(ExtensionContext context) {
    Long position = users.remove(context.getUniqueId());
    if (position == null) {
      return false; // an earlier extension failed, so this one was never entered
    }
    if (context.getExecutionException().filter(ConclaveExtension::isFailure).isPresent()) {
      String log = lines().since(position);
      System.err.printf(
          "Log of the cluster '%s' during %s:%n%s",
          clusterName(), context.getDisplayName(), log.isEmpty() ? "(no lines)\n" : log);
    }
    if (users.isEmpty()) {
      endMembers();
    }
    return !users.isEmpty();
  }

  private static boolean isFailure(Throwable thrown) {
    return !(thrown instanceof TestAbortedException);
  }
}
