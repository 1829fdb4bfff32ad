package io.conclave.node;

import com.typesafe.config.Config;
import io.conclave.api.MemberGateways;
import io.conclave.member.ExitHandler;
import io.conclave.node.flags.FlagValues;
import io.conclave.node.log.StartupLog;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.event.Level;

/**
 * The program in which a member runs: the server, or an application that embeds it. Whatever
 * affects the whole JVM is the host's decision, such as the log levels and whether the process ends
 * with the member.
 */
interface Host extends ExitHandler {
  /** Returns the member's configuration, without the flags. */
  Config config();

  /** Reads the flags for log levels, and returns the action that applies them. */
  Runnable logLevels(FlagValues values, StartupLog log);

  /** Handles {@code PUT /config/local/log}. */
  void setLogLevel(Level level);

  /** Called by the guardian of each new actor system, before it starts anything else. */
  default void starting(ActorSystem<?> system) {}

  /**
   * Called on a thread that may block, when the journal has been read and clients can connect,
   * whether or not there is a quorum. A member that is being added must also have caught up, which
   * includes its promotion.
   */
  default void listening() {}

  /**
   * Called on such a thread when a supervisor need not wait any longer: the member serves, or waits
   * for something that the start of other members may bring. See {@link CatchUpWait}.
   */
  default void started() {}

  /** Called by the guardian when it has spawned the member's actors. */
  default void spawned(MemberGateways gateways) {}

  /** Whether the member sends its messages to the peer at {@code address}. Must not block. */
  default boolean mayReach(String address) {
    return true;
  }

  /** Refuses the start for a reason that was found only while starting. */
  void refuse(String reason);

  /** Returns why the member had to end, if the host outlives it. */
  default Optional<MemberEnded> failure() {
    return Optional.empty();
  }
}
