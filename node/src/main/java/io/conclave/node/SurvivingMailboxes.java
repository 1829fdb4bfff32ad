package io.conclave.node;

import com.typesafe.config.Config;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;
import org.apache.pekko.dispatch.ForkJoinExecutorConfigurator;

/**
 * Pekko's fork-join executor for an embedded member, which must be able to terminate after a fatal
 * error. Pekko submits an actor's mailbox as a fork-join task, and a task that has thrown never
 * runs again, so that actor could not be stopped. This executor submits a new task for each run.
 */
public final class SurvivingMailboxes extends ExecutorServiceConfigurator {
  private final ForkJoinExecutorConfigurator forkJoin;

  /** Called by Pekko, which finds this class by its name in a dispatcher's settings. */
  public SurvivingMailboxes(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
    this.forkJoin =
        new ForkJoinExecutorConfigurator(config.getConfig("fork-join-executor"), prerequisites);
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
    ExecutorServiceFactory pools = forkJoin.createExecutorServiceFactory(id, threads);
    return () -> new NewTasks(pools.createExecutorService());
  }

  private static final class NewTasks extends AbstractExecutorService {
    private final ExecutorService pool;

    NewTasks(ExecutorService pool) {
      this.pool = pool;
    }

    @Override
    public void execute(Runnable mailbox) {
      pool.execute(mailbox::run);
    }

    @Override
    public void shutdown() {
      pool.shutdown();
    }

    @Override
    public List<Runnable> shutdownNow() {
      return pool.shutdownNow();
    }

    @Override
    public boolean isShutdown() {
      return pool.isShutdown();
    }

    @Override
    public boolean isTerminated() {
      return pool.isTerminated();
    }

    @Override
    public boolean awaitTermination(long timeout, TimeUnit unit) throws InterruptedException {
      return pool.awaitTermination(timeout, unit);
    }
  }
}
