package io.conclave.repairs;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;

/**
 * Fails a test if one of its members makes a repair that {@link ExpectsRepair} does not declare. It
 * reads the product's {@code RepairTrace}, which this module cannot import. JUnit loads this
 * extension as a service.
 *
 * <p>Tests run concurrently, so the threads of a member inherit the scope of the thread that has
 * started it. A member that a class shares may make the repairs that any of its tests expects. A
 * repair that belongs to no class fails the run.
 */
public final class RepairCheck
    implements BeforeAllCallback, AfterAllCallback, BeforeEachCallback, AfterEachCallback {
  private static final Namespace NAMESPACE = Namespace.create(RepairCheck.class);
  private static final Logger TRACE = Logger.getLogger("io.conclave.metrics.RepairTrace");
  private static final RepairScope RUN = new RepairScope(Optional.empty());
  private static final ThreadLocal<RepairScope> CURRENT =
      new InheritableThreadLocal<>() {
        @Override
        protected RepairScope initialValue() {
          return RUN;
        }
      };

  static {
    System.setProperty("io.conclave.junit.inherit-thread-locals", "true");
    TRACE.setLevel(Level.ALL);
    TRACE.setFilter(line -> {
      CURRENT.get().add(line.getMessage());
      return false;
    });
  }

  /** A scope, and the one that its thread had before. A thread that waits may run another class. */
  private record Entered(RepairScope scope, RepairScope before) {}

  /** Returns the variables with which members in child processes report to the current test. */
  public static Map<String, String> variables() {
    return Map.of("CONCLAVE_TEST_REPAIR_TRACE", CURRENT.get().file().toString());
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    AutoCloseable endOfRun = RUN::end;
    context.getRoot().getStore(NAMESPACE).put(RUN, endOfRun);
    enter(context, List.of());
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    ExpectsRepair declared = context.getRequiredTestMethod().getAnnotation(ExpectsRepair.class);
    enter(context, declared == null ? List.of() : List.of(declared.value()));
  }

  @Override
  public void afterEach(ExtensionContext context) throws IOException {
    leave(context);
  }

  @Override
  public void afterAll(ExtensionContext context) throws IOException {
    leave(context);
  }

  private static void enter(ExtensionContext context, List<String> expected) {
    Entered outer = context.getStore(NAMESPACE).get(Entered.class, Entered.class);
    RepairScope parent = outer == null ? RUN : outer.scope();
    var scope = new RepairScope(Optional.of(parent));
    scope.expect(expected);
    parent.expect(expected);
    context.getStore(NAMESPACE).put(Entered.class, new Entered(scope, CURRENT.get()));
    CURRENT.set(scope);
  }

  private static void leave(ExtensionContext context) throws IOException {
    Entered entered = context.getStore(NAMESPACE).remove(Entered.class, Entered.class);
    if (entered != null) {
      CURRENT.set(entered.before());
      entered.scope().end();
    }
  }
}
