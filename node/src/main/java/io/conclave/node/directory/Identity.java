package io.conclave.node.directory;

import io.conclave.raft.core.MemberId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.random.RandomGenerator;

/**
 * Identifies the member that owns a data directory. It is written when the directory is first used
 * and at every boot. A restarted member takes its ids from here, not from its flags.
 *
 * @param member the member's id
 * @param clusterId the cluster's id, unsigned
 * @param incarnation 32 random hex digits, chosen when the directory was first used. They
 *     distinguish a wiped directory from the original
 * @param boot the number of times that the Raft subtree has started on this directory
 * @param joined whether the member was added to an existing cluster
 * @param formed whether the journal's first entry has ever been synced. Before that nothing was
 *     acknowledged, and startup may begin again; after that an empty journal means lost data
 */
public record Identity(
    MemberId member,
    long clusterId,
    String incarnation,
    long boot,
    boolean joined,
    boolean formed) {
  private static final String VERSION = "conclave-identity 1";

  public static String newIncarnation(RandomGenerator random) {
    return "%016x%016x".formatted(random.nextLong(), random.nextLong());
  }

  /** Returns this identity with the boot counter incremented. */
  public Identity booted() {
    return new Identity(member, clusterId, incarnation, boot + 1, joined, formed);
  }

  /** Returns this identity marked as formed, for when the journal's first entry has been synced. */
  public Identity asFormed() {
    return new Identity(member, clusterId, incarnation, boot, joined, true);
  }

  /** Returns the text of the identity file. */
  String encode() {
    return CheckedLines.seal(
        List.of(
            VERSION,
            "member " + member,
            "cluster " + Long.toHexString(clusterId),
            "incarnation " + incarnation,
            "boot " + boot,
            "joined " + joined,
            "formed " + formed));
  }

  /** Parses the output of {@link #encode}. Returns empty if the text is truncated or changed. */
  static Optional<Identity> decode(String text) {
    return CheckedLines.open(text)
        .filter(lines -> lines.getFirst().equals(VERSION))
        .map(Identity::of);
  }

  private static Identity of(List<String> lines) {
    Map<String, String> fields = new HashMap<>();
    lines.stream()
        .map(line -> line.split(" ", 2))
        .forEach(field -> fields.put(field[0], field.length == 2 ? field[1] : ""));
    return new Identity(
        MemberId.parse(fields.get("member")),
        Long.parseUnsignedLong(fields.get("cluster"), 16),
        fields.get("incarnation"),
        Long.parseLong(fields.get("boot")),
        Boolean.parseBoolean(fields.get("joined")),
        Boolean.parseBoolean(fields.get("formed")));
  }
}
