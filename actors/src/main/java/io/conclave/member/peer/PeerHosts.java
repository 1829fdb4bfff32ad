package io.conclave.member.peer;

import com.typesafe.config.Config;
import org.apache.pekko.actor.Actor;
import org.apache.pekko.event.Logging;
import org.apache.pekko.event.LoggingAdapter;
import org.apache.pekko.io.InetAddressDnsResolver;
import org.apache.pekko.io.SimpleDnsCache;
import org.apache.pekko.io.SimpleDnsManager;
import org.apache.pekko.io.dns.DnsProtocol;
import scala.PartialFunction;
import scala.runtime.BoxedUnit;

/**
 * The name resolver of a member's actor system. It is Pekko's default resolver, but understands the
 * host names that {@link PeerAddress} escapes. Instantiated by {@code member.conf}.
 */
@SuppressWarnings("deprecation") // the only alternative is a resolver for the whole JVM
public final class PeerHosts implements org.apache.pekko.io.DnsProvider {
  @Override
  public Class<? extends Actor> actorClass() {
    return Resolver.class;
  }

  @Override
  public Class<? extends Actor> managerClass() {
    return SimpleDnsManager.class;
  }

  /** Replaces an escaped name with the real one before the lookup. */
  public static final class Resolver extends InetAddressDnsResolver {
    public Resolver(SimpleDnsCache cache, Config config) {
      super(cache, config);
    }

    /** Logs as Pekko's class, so that its debug lines do not appear among those of Raft. */
    @Override
    public LoggingAdapter log() {
      return Logging.getLogger(context().system(), InetAddressDnsResolver.class);
    }

    @Override
    public void aroundReceive(PartialFunction<Object, BoxedUnit> receive, Object message) {
      super.aroundReceive(
          receive,
          message instanceof DnsProtocol.Resolve lookup
              ? new DnsProtocol.Resolve(PeerAddress.hostName(lookup.name()), lookup.requestType())
              : message);
    }
  }
}
