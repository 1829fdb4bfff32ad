package io.conclave.node;

import io.conclave.member.Publications;
import io.conclave.member.recovery.Wait;
import io.conclave.node.directory.PeerUrls;
import io.conclave.raft.core.MemberId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the peers to which a member without a peer certificate cannot connect. */
final class HttpsPeers {
  private static final Logger LOG = LoggerFactory.getLogger(HttpsPeers.class);

  private final Publications published;

  /** For each reported peer, whether it was reachable at the last check. */
  private Map<MemberId, Boolean> reported = Map.of();

  HttpsPeers(Publications published) {
    this.published = published;
  }

  /**
   * A peer keeps its old listener until it restarts, which may be much later. So the warning is
   * repeated when the contact is lost.
   */
  void check(PeerUrls known) {
    Map<MemberId, Boolean> found = new HashMap<>();
    known
        .byMember()
        .forEach((id, urls) -> {
          if (!id.equals(published.view().get().self()) && needsTls(urls)) {
            boolean isReachable = published.reachable().get().contains(id);
            found.put(id, isReachable);
            if (!reported.containsKey(id) || (reported.get(id) && !isReachable)) {
              warn(id, urls);
            }
          }
        });
    reported = found;
    if (found.isEmpty()) {
      published.waits().remove(Wait.LACKS_PEER_CERTIFICATE);
    } else {
      published.waits().add(Wait.LACKS_PEER_CERTIFICATE);
    }
  }

  /** A peer that also has an {@code http} URL is reached there. */
  private static boolean needsTls(List<String> urls) {
    return urls.stream().anyMatch(url -> url.startsWith("https:"))
        && urls.stream().noneMatch(url -> url.startsWith("http:"));
  }

  private static void warn(MemberId peer, List<String> urls) {
    LOG.atWarn()
        .addKeyValue("peer", peer)
        .addKeyValue("urls", String.join(",", urls))
        .log(
            "a peer has an https URL, but this member has no peer certificate and cannot connect"
                + " with TLS: restart it with --peer-cert-file, --peer-key-file and"
                + " --peer-trusted-ca-file");
  }
}
