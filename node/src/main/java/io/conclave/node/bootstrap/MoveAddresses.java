package io.conclave.node.bootstrap;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.bootstrap.InPlaceMove.Founder;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.raft.core.Membership;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.List;

/** Refuses a move in place whose members would not find each other at etcd's peer URLs. */
final class MoveAddresses {
  private MoveAddresses() {}

  /**
   * Requires that {@code --initial-cluster} has a quorum of etcd's voters. Without {@code
   * --auto-join} that flag may be out of date, so it suffices that this member has not moved.
   */
  static void check(List<Founder> founders, Founder self, NodeSettings settings)
      throws StartRefused {
    if (founders.size() == 1 || (settings.autoJoin().isEmpty() && hasStayed(self, settings))) {
      return;
    }
    var addresses = new UrlAddresses();
    var declared = settings.initialCluster().members().values();
    List<Founder> voters = founders.stream().filter(one -> !one.learner()).toList();
    List<String> missing =
        voters.stream()
            .map(Founder::peerUrls)
            .filter(urls -> declared.stream().noneMatch(one -> addresses.areSame(urls, one)))
            .map(MemberUrl::join)
            .toList();
    if (voters.size() - missing.size() < Membership.quorumOf(voters.size())) {
      throw StartRefused.because(
          "no quorum would form, because etcd's data in %s has members at %s, which"
              + " --initial-cluster lacks: start all members under etcd's peer URLs. To change the"
              + " URLs, give a snapshot to --restore-from, with another --data-dir. etcd's files"
              + " are unchanged",
          settings.dataDirectory(), String.join(" and ", missing));
    }
  }

  private static boolean hasStayed(Founder self, NodeSettings settings) {
    return !settings.advertisePeerUrlsGiven()
        || new UrlAddresses().areSame(self.peerUrls(), settings.advertisePeerUrls())
        || self.peerUrls().stream()
            .anyMatch(url -> settings.listenPeerUrls().stream().anyMatch(at -> leadsTo(url, at)));
  }

  private static boolean leadsTo(MemberUrl url, MemberUrl listener) {
    if (!url.scheme().equals(listener.scheme()) || !url.port().equals(listener.port())) {
      return false;
    }
    try {
      InetAddress bound = InetAddress.getByName(listener.host());
      boolean bindsAll = listener.host().isEmpty() || bound.isAnyLocalAddress();
      for (InetAddress address : InetAddress.getAllByName(url.host())) {
        boolean isLocal =
            address.isLoopbackAddress() || NetworkInterface.getByInetAddress(address) != null;
        if (address.equals(bound) || (bindsAll && isLocal)) {
          return true;
        }
      }
      return false;
    } catch (IOException unresolved) {
      return false;
    }
  }
}
