package io.conclave.keyspace.state;

import io.conclave.raft.core.MemberId;
import java.util.List;

/**
 * A member as {@code /v2/members} shows it: its applied configuration and the attributes that it
 * published.
 *
 * @param name empty for a member that was added at run time and has not started yet
 * @param clientUrls empty until the member has published them
 */
public record ClusterMember(
    MemberId id, String name, List<String> peerUrls, List<String> clientUrls) {
  public ClusterMember {
    peerUrls = List.copyOf(peerUrls);
    clientUrls = List.copyOf(clientUrls);
  }
}
