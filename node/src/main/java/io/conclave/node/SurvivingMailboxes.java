package io.conclave.node;

import com.typesafe.config.Config;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadFactory;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceDelegate;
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

  private record NewTasks(ExecutorService executor) implements ExecutorServiceDelegate {
    @Override
    public void execute(Runnable mailbox) {
      executor.execute(mailbox::run);
    }
  }
}
