package io.conclave.node;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.conclave.api.MemberGateways;
import io.conclave.node.flags.StartRefused;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * An embedded member that a test can cut off from its peers, kill and inspect. It exists for {@code
 * conclave-junit}, and may change in any release; applications use {@link RunningMember}. These
 * controls are Java calls only: no flag, setting or request reaches them.
 */
public final class ControlledMember {
  private final TestHost host;
  private final RunningMember running;

  private static final class TestHost extends EmbeddedHost {
    /**
     * Takes no files of the application. Pekko Cluster is off, because its gossip would pass
     * through the partitions that a test makes.
     */
    private static final Config CONFIG =
        NodeConfig.ofEmbedded(ConfigFactory.parseString("conclave.cluster = off"));

    private final Predicate<String> mayReach;
    private volatile Optional<MemberGateways> gateways = Optional.empty();
    private volatile boolean listening;
    private volatile boolean killed;

    private TestHost(Predicate<String> mayReach) {
      this.mayReach = mayReach;
    }

    @Override
    public Config config() {
      return CONFIG;
    }

    @Override
    public void spawned(MemberGateways spawned) {
      gateways = Optional.of(spawned);
    }

    @Override
    public void listening() {
      listening = true;
    }

    @Override
    public boolean mayReach(String address) {
      return !killed && mayReach.test(address);
    }
  }

  private ControlledMember(TestHost host, RunningMember running) {
    this.host = host;
    this.running = running;
  }

  /**
   * Starts a member as {@link RunningMember#start} does, except that it does not keep the JVM
   * alive.
   *
   * @param mayReach whether messages to a peer's {@code host:port} are sent; must not block
   */
  public static ControlledMember start(List<String> flags, Predicate<String> mayReach)
      throws StartRefused {
    var host = new TestHost(mayReach);
    return new ControlledMember(host, host.run(flags, RunningMember.SYSTEM_CLOCKS));
  }

  /** Returns the member, to stop it gracefully or to learn why it has ended. */
  public RunningMember running() {
    return running;
  }

  /** Returns the access to the member's state and log; empty until clients can connect. */
  public Optional<MemberGateways> gateways() {
    return host.listening ? host.gateways : Optional.empty();
  }

  /** Drops all further messages to peers, and ends the member without transferring leadership. */
  public void kill() {
    host.killed = true;
    running.abandon();
    running.ended().toCompletableFuture().join();
  }
}
