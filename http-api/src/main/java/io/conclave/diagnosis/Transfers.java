package io.conclave.diagnosis;

import io.conclave.base.ByteSize;
import io.conclave.base.Headway;
import io.conclave.cluster.MemberStatus;
import io.conclave.raft.core.MemberId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The snapshots that members are receiving. A transfer explains why its receiver is behind, has no
 * name yet or does not respond, so its finding replaces those.
 */
final class Transfers {
  private final Map<String, String> findings = new LinkedHashMap<>();

  Transfers(List<MemberReport> members) {
    for (MemberReport sender : members) {
      Map<MemberId, Headway> sending =
          sender.current().map(MemberStatus::transfers).orElse(Map.of());
      for (MemberReport receiver : members) {
        sending.forEach((to, headway) -> {
          if (to.toString().equals(receiver.id())) {
            findings.put(receiver.id(), describe(receiver, sender, headway));
          }
        });
      }
    }
  }

  private static String describe(MemberReport receiver, MemberReport sender, Headway headway) {
    return headway.isComplete()
        ? "%s has received a snapshot of %s from %s, and is loading it: keep both running."
            .formatted(receiver.title(), ByteSize.format(headway.totalBytes()), sender.title())
        : "%s is receiving a snapshot from %s (%s): keep both running."
            .formatted(receiver.title(), sender.title(), headway.text());
  }

  boolean reaches(MemberReport member) {
    return findings.containsKey(member.id());
  }

  List<String> findings() {
    return List.copyOf(findings.values());
  }
}
