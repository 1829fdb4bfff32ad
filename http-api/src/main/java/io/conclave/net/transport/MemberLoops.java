package io.conclave.net.transport;

import io.conclave.member.LentThreads;
import io.netty.channel.EventLoop;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * A Pekko extension that owns the {@link EventLoops} of an actor system. It lends their threads to
 * the system's actors, and shuts them down when the system terminates.
 */
public final class MemberLoops implements Extension {
  private static final Id ID = new Id();

  private final EventLoops loops = new EventLoops(true);

  private MemberLoops(ActorSystem system) {
    for (EventLoop loop : loops.all()) {
      loop.execute(() -> LentThreads.lend((LentThreads.Loan) loop));
    }
    system.registerOnTermination(() -> loops.close());
  }

  public static EventLoops of(ActorSystem system) {
    return ID.get(system).loops;
  }

  /** Waits until the sockets of a terminated system are closed. Must not be called on a loop. */
  public static void awaitClosed(ActorSystem terminated) {
    if (terminated.hasExtension(ID)) {
      of(terminated).awaitClosed();
    }
  }

  private static final class Id extends AbstractExtensionId<MemberLoops> {
    @Override
    public MemberLoops createExtension(ExtendedActorSystem system) {
      return new MemberLoops(system);
    }
  }
}
