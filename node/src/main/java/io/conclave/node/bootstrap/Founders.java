package io.conclave.node.bootstrap;

import io.conclave.client.ServiceRecords;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.bootstrap.Discovery.ClusterIsFull;
import io.conclave.node.flags.Flag;
import io.conclave.node.flags.FlagValues;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.disk.DataFile;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.MemberIds;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * Finds the founders of a cluster when the flags do not list them, but name a discovery service or
 * a DNS domain (spec v2-cluster §14, §15).
 */
public final class Founders {
  private Founders() {}

  /**
   * Returns the settings with the discovered founders, or unchanged if discovery is not configured.
   *
   * @throws ClusterIsFull if enough other members have already registered
   * @throws StartRefused if the founders cannot be discovered, or one of them is too old
   */
  public static NodeSettings find(FlagValues values, NodeSettings settings, StartupLog log)
      throws ClusterIsFull, StartRefused {
    String url = values.text(Flag.DISCOVERY);
    NodeSettings found;
    if (!url.isEmpty()) {
      String members =
          discovery(values, log)
              .registerAndAwait(
                  self(settings, url),
                  settings.name(),
                  settings.advertisePeerUrls(),
                  DataFile.DISCOVERY.in(settings.dataDirectory()));
      found = settings.founding(settings.name(), members, Discovery.token(url));
    } else if (!values.text(Flag.DISCOVERY_SRV).isEmpty()) {
      found = fromDns(settings, records(values));
    } else {
      return settings;
    }
    OldPeers.refuseInitial(found, List.of());
    return found;
  }

  /**
   * Checks with the discovery service, if one is configured, that this process can become a member.
   *
   * @throws ClusterIsFull if enough other members have already registered
   */
  public static void checkNotFull(FlagValues values, NodeSettings settings, StartupLog log)
      throws ClusterIsFull, StartRefused {
    String url = values.text(Flag.DISCOVERY);
    if (!url.isEmpty()) {
      discovery(values, log).checkNotFull(self(settings, url));
    }
  }

  private static MemberId self(NodeSettings settings, String discovery) {
    List<String> own = settings.advertisePeerUrls().stream().map(MemberUrl::toString).toList();
    return MemberIds.ofFounder(own, Discovery.token(discovery));
  }

  /** Returns the peer URLs of all founders. Used by a proxy. */
  public static List<MemberUrl> peerUrls(FlagValues values, NodeSettings settings, StartupLog log)
      throws StartRefused {
    String domain = values.text(Flag.DISCOVERY_SRV);
    if (!domain.isEmpty()) {
      return records(values);
    }
    String url = values.text(Flag.DISCOVERY);
    NodeSettings known =
        url.isEmpty()
            ? settings
            : settings.founding(
                settings.name(), discovery(values, log).members(), Discovery.token(url));
    return known.initialCluster().members().values().stream().flatMap(List::stream).toList();
  }

  private static Discovery discovery(FlagValues values, StartupLog log) throws StartRefused {
    return Discovery.at(values.text(Flag.DISCOVERY), values.text(Flag.DISCOVERY_PROXY), log::info);
  }

  /**
   * Finds the founders in SRV records. All founders must start with the same member names, which
   * DNS does not provide. So each member is named after its address until it publishes its own
   * name.
   */
  private static NodeSettings fromDns(NodeSettings settings, List<MemberUrl> members)
      throws StartRefused {
    Optional<MemberUrl> self =
        members.stream()
            .filter(member ->
                settings.advertisePeerUrls().stream()
                    .anyMatch(own -> Bootstrap.sameUrls(List.of(own), List.of(member))))
            .findFirst();
    if (self.isEmpty()) {
      throw StartRefused.because(
          "cannot find local etcd member \"%s\" in SRV records", settings.name());
    }
    return settings.founding(self.get().hostPort(), pairs(members), settings.clusterToken());
  }

  private static String pairs(List<MemberUrl> members) {
    return String.join(
        ",", members.stream().map(member -> member.hostPort() + "=" + member).toList());
  }

  private static List<MemberUrl> records(FlagValues values) throws StartRefused {
    String domain = values.text(Flag.DISCOVERY_SRV);
    String name = values.text(Flag.DISCOVERY_SRV_NAME);
    List<MemberUrl> members;
    try {
      members = ServiceRecords.urls("server", name, domain);
    } catch (IOException unanswered) { // A partial member list would found a different cluster.
      throw StartRefused.because("--discovery-srv: %s", unanswered.getMessage());
    }
    if (members.isEmpty()) {
      throw StartRefused.because(
          "--discovery-srv: DNS has no member for %s (SRV of _etcd-server%s._tcp)",
          domain, name.isEmpty() ? "" : "-" + name);
    }
    return members;
  }
}
