package io.conclave.raft.core;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.List;

/**
 * Derives member and cluster ids from data that all members know, so that no coordination is needed
 * (spec v2-cluster §4). Each id is the first eight bytes of a SHA-1 hash.
 */
public final class MemberIds {
  private MemberIds() {}

  /**
   * Returns the id of a member of the initial cluster.
   *
   * @param peerUrls the member's peer URLs, in any order
   * @param token the initial cluster token
   */
  public static MemberId ofFounder(Collection<String> peerUrls, String token) {
    return new MemberId(first8OfSha1((sorted(peerUrls) + token).getBytes(UTF_8)));
  }

  /**
   * Returns the id of a member that is added later. The time replaces the token, so that a member
   * that rejoins with its old URLs gets a different id.
   *
   * @param peerUrls the member's peer URLs, in any order
   * @param unixSeconds the time at which it was added
   */
  public static MemberId ofAdded(Collection<String> peerUrls, long unixSeconds) {
    return ofFounder(peerUrls, Long.toString(unixSeconds));
  }

  /** Returns the id of the cluster with these initial members. */
  public static long ofCluster(Collection<MemberId> founders) {
    ByteBuffer ids = ByteBuffer.allocate(founders.size() * Long.BYTES);
    founders.stream().sorted().forEach(id -> ids.putLong(id.value()));
    return first8OfSha1(ids.array());
  }

  private static String sorted(Collection<String> peerUrls) {
    List<String> urls = peerUrls.stream().sorted().toList();
    return String.join("", urls);
  }

  private static long first8OfSha1(byte[] input) {
    try {
      return ByteBuffer.wrap(MessageDigest.getInstance("SHA-1").digest(input)).getLong();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java platform has SHA-1", e);
    }
  }
}
