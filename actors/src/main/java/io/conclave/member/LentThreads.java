package io.conclave.member;

import com.typesafe.config.Config;
import java.util.concurrent.BlockingDeque;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.dispatch.DispatcherPrerequisites;
import org.apache.pekko.dispatch.ExecutorServiceConfigurator;
import org.apache.pekko.dispatch.ExecutorServiceFactory;

/**
 * A Pekko executor that runs the actors of the write path on the thread that sends to them, if that
 * thread was registered with {@link #lend}: an event loop when a request arrives, or the journal's
 * thread after a sync. Waking a sleeping thread takes longer than all the decisions about a write
 * together.
 *
 * <p>An actor still handles one message at a time, which the dispatcher guarantees. It gets one run
 * on a lent thread, limited by the setting {@code throughput-deadline-time}. If it has more to do,
 * it continues on this executor's single thread, which also serves senders whose thread is not
 * lent. So neither sockets nor the journal are delayed for long.
 *
 * <p>If the system can't create more threads for this process, an event loop only logs that a part
 * of the member failed. On other threads Pekko ends the process, or an embedded member, in that
 * case.
 */
public final class LentThreads extends ExecutorServiceConfigurator {
  private static final ThreadLocal<Lent> CURRENT = new ThreadLocal<>();

  /** Called by Pekko, which finds this class by its name in a dispatcher's settings. */
  public LentThreads(Config config, DispatcherPrerequisites prerequisites) {
    super(config, prerequisites);
  }

  /** Schedules tasks on a lent thread. Implemented by the thread's owner. */
  @FunctionalInterface
  public interface Loan {
    /**
     * Runs a task on this thread, after the current one and before any that blocks.
     *
     * @throws RejectedExecutionException if this thread is shutting down
     */
    void runSoon(Runnable task);
  }

  /** Lends the calling thread for as long as it lives. */
  public static void lend(Loan loan) {
    CURRENT.set(new Lent(loan));
  }

  @Override
  public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
    return () -> new Borrower(threads);
  }

  /**
   * The executor for actors. It uses its own thread only if the caller's thread is not lent, or if
   * an actor reschedules itself.
   */
  static final class Borrower extends ThreadPoolExecutor {
    Borrower(ThreadFactory threads) {
      super(1, 1, 0, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
    }

    @Override
    public void execute(Runnable actorRun) {
      Lent here = CURRENT.get();
      if (here != null && here.running != actorRun) {
        try {
          here.loan.runSoon(() -> here.run(actorRun));
          return;
        } catch (RejectedExecutionException ending) {
          // An event loop that is shutting down rejects tasks, but still sends messages to actors.
        }
      }
      super.execute(actorRun);
    }
  }

  private static final class Lent {
    private final Loan loan;
    private Runnable running;

    private Lent(Loan loan) {
      this.loan = loan;
    }

    private void run(Runnable actorRun) {
      running = actorRun;
      try {
        actorRun.run();
      } finally {
        running = null;
      }
    }
  }

  /** Configures a dispatcher that runs blocking tasks one at a time; see {@link Blocking}. */
  public static final class Lender extends ExecutorServiceConfigurator {
    /** Called by Pekko, which finds this class by its name in a dispatcher's settings. */
    public Lender(Config config, DispatcherPrerequisites prerequisites) {
      super(config, prerequisites);
    }

    @Override
    public ExecutorServiceFactory createExecutorServiceFactory(String id, ThreadFactory threads) {
      return () -> new Blocking(threads);
    }
  }

  /**
   * An executor that runs blocking tasks one at a time. Its own thread is lent: actor work
   * scheduled there runs before its next task. The tasks never run on the submitting thread: an
   * event loop that waited for a hung disk could not even tell its clients of their timeouts.
   */
  static final class Blocking extends ThreadPoolExecutor {
    private final BlockingDeque<Runnable> tasks;

    Blocking(ThreadFactory threads) {
      this(new LinkedBlockingDeque<>(), threads);
    }

    private Blocking(BlockingDeque<Runnable> tasks, ThreadFactory threads) {
      super(1, 1, 0, TimeUnit.SECONDS, tasks, threads);
      this.tasks = tasks;
    }

    @Override
    protected void beforeExecute(Thread thread, Runnable task) {
      if (CURRENT.get() == null) {
        lend(tasks::addFirst);
      }
    }
  }
}
