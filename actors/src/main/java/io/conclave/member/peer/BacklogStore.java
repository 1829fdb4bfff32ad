package io.conclave.member.peer;

import io.conclave.raft.core.Effect;
import io.conclave.raft.core.Input;
import io.conclave.raft.core.LogEntry;
import java.util.Collections;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Holds the compacted entries that a leader keeps for its lagging followers. */
public interface BacklogStore {
  /** Carries out a task, and returns the input for the core if there is one. It may block. */
  Optional<Input.BacklogRead> carryOut(Effect.OnBacklog task);

  /** Returns a store for members that have no files. */
  static BacklogStore inHeap() {
    NavigableMap<Long, List<LogEntry>> parts =
        Collections.synchronizedNavigableMap(new TreeMap<>());
    return task -> {
      switch (task) {
        case Effect.WriteBacklog part -> parts.put(part.first(), part.entries());
        case Effect.DeleteBacklog(long firstKept) -> parts.headMap(firstKept).clear();
        case Effect.ReadBacklog(long first) -> {
          return Optional.of(new Input.BacklogRead(first, parts.getOrDefault(first, List.of())));
        }
      }
      return Optional.empty();
    };
  }
}
