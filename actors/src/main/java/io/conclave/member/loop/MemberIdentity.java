package io.conclave.member.loop;

import io.conclave.keyspace.VersionPolicy;
import io.conclave.raft.core.MemberId;
import java.util.List;

/**
 * The ids and attributes of this member.
 *
 * @param clusterId derived from the initial members (spec v2-cluster §4)
 * @param name its name, published into the key space at each start
 * @param clientUrls its client URLs, published with the name
 * @param versions determines the command version that is published with the name
 */
public record MemberIdentity(
    MemberId self, long clusterId, String name, List<String> clientUrls, VersionPolicy versions) {
  public MemberIdentity {
    clientUrls = List.copyOf(clientUrls);
  }
}
