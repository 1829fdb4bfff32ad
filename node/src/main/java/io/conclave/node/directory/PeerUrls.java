package io.conclave.node.directory;

import io.conclave.base.Bytes;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.net.http.MemberUrl;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The last known peer URLs of all members, cached in a file of the data directory. The log is the
 * authority on membership. But Artery's address is needed before the log is read, and a data
 * directory that was swapped with another member's should be detected before it sends any message.
 *
 * @param byMember the peer URLs by member id; unmodifiable
 */
public record PeerUrls(SortedMap<MemberId, List<String>> byMember) {
  /** The value for a member that has not saved any URLs. */
  public static final PeerUrls NONE = new PeerUrls(new TreeMap<>());

  private static final String VERSION = "conclave-peer-urls 1";

  public PeerUrls {
    byMember = Collections.unmodifiableSortedMap(new TreeMap<>(byMember));
  }

  public static PeerUrls of(List<ClusterMember> members) {
    var byMember = new TreeMap<MemberId, List<String>>();
    members.forEach(member -> byMember.put(member.id(), member.peerUrls()));
    return new PeerUrls(byMember);
  }

  /** Reads the saved URLs. Returns empty if the file is missing or damaged. */
  public static Optional<PeerUrls> read(Path member) throws IOException {
    return CheckedLines.read(DataFile.PEER_URLS.in(member))
        .flatMap(CheckedLines::open)
        .filter(lines -> lines.getFirst().equals(VERSION))
        .map(PeerUrls::ofLines);
  }

  /** Saves the URLs. They are durable when the method returns. */
  public void write(Path directory) throws IOException {
    var lines = new ArrayList<String>(List.of(VERSION));
    byMember.forEach((member, urls) -> lines.add(member + " " + String.join(",", urls)));
    DurableFiles.write(DataFile.PEER_URLS.in(directory), Bytes.utf8(CheckedLines.seal(lines)));
  }

  /** Returns the sorted, valid peer URLs of {@code member}; empty if the member is unknown. */
  public List<MemberUrl> of(MemberId member) {
    return MemberUrl.parseStored(byMember.getOrDefault(member, List.of()));
  }

  /** Returns the valid peer URLs of all members but {@code self}. */
  public List<MemberUrl> ofOthers(MemberId self) {
    return byMember.keySet().stream()
        .filter(member -> !member.equals(self))
        .flatMap(member -> of(member).stream())
        .toList();
  }

  /** Returns a member other than {@code self} that has one of {@code urls}. */
  public Optional<MemberId> otherOwner(MemberId self, List<MemberUrl> urls) {
    return byMember.keySet().stream()
        .filter(member -> !member.equals(self))
        .filter(member -> of(member).stream().anyMatch(urls::contains))
        .findFirst();
  }

  private static PeerUrls ofLines(List<String> lines) {
    var byMember = new TreeMap<MemberId, List<String>>();
    for (String line : lines.subList(1, lines.size())) {
      String[] fields = line.split(" ", 2);
      byMember.put(MemberId.parse(fields[0]), List.of(fields[1].split(",")));
    }
    return new PeerUrls(byMember);
  }
}
