package io.conclave.member;

import io.conclave.member.peer.BacklogStore;
import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.LogEntry;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** The backlog of a member that has no files. Thread-safe. */
public final class HeapBacklog implements BacklogStore {
  private final NavigableMap<Long, List<LogEntry>> parts = new TreeMap<>();

  @Override
  public synchronized Optional<Input.BacklogRead> carryOut(Effect.OnBacklog task) {
    switch (task) {
      case Effect.WriteBacklog part -> parts.put(part.first(), part.entries());
      case Effect.DeleteBacklog(long firstKept) -> parts.headMap(firstKept).clear();
      case Effect.ReadBacklog(long first) -> {
        return Optional.of(new Input.BacklogRead(first, parts.getOrDefault(first, List.of())));
      }
    }
    return Optional.empty();
  }
}
