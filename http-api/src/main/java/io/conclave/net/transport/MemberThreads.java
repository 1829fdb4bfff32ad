package io.conclave.net.transport;

import io.conclave.member.LentThreads;
import io.conclave.reading.ReadThreads;
import io.netty.channel.EventLoop;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * A Pekko extension that owns the threads on which a member serves requests: its {@link EventLoops}
 * and its {@link ReadThreads}. It lends the event loops to the system's actors, and ends all
 * threads when the system terminates, together with those of the dispatchers.
 */
public final class MemberThreads implements Extension {
  private static final Id ID = new Id();

  private final EventLoops loops = new EventLoops(true);
  private final ReadThreads reads = new ReadThreads(Runtime.getRuntime().availableProcessors());

  private MemberThreads(ActorSystem system) {
    for (EventLoop loop : loops.all()) {
      loop.execute(() -> LentThreads.lend((LentThreads.Loan) loop));
    }
    system.registerOnTermination(() -> loops.close());
    system.registerOnTermination(() -> reads.release());
  }

  public static ReadThreads reads(ActorSystem system) {
    return ID.get(system).reads;
  }

  public static EventLoops loops(ActorSystem system) {
    return ID.get(system).loops;
  }

  /** Waits until the sockets of a terminated system are closed. Must not be called on a loop. */
  public static void awaitClosed(ActorSystem terminated) {
    if (terminated.hasExtension(ID)) {
      loops(terminated).awaitClosed();
    }
  }

  private static final class Id extends AbstractExtensionId<MemberThreads> {
    @Override
    public MemberThreads createExtension(ExtendedActorSystem system) {
      return new MemberThreads(system);
    }
  }
}
