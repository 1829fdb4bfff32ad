package io.conclave.etcd;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceImport;
import io.conclave.persistence.backup.Backup;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The first start of a restored member must not read all over the database. */
final class RestoreOrderTest {
  private static final int KEYS = 101;
  private static final Membership FOUNDERS =
      Membership.of(
          List.of(
              new Membership.Member(new MemberId(7), "a", List.of("http://127.0.0.1:1"), false)));

  @Test
  void valuesAreCopiedInTheOrderOfTheDatabase(@TempDir Path home) throws IOException {
    KeySpaceImport store = new KeySpaceImport(0, ValueKeeper.IN_HEAP);
    for (int i = 0; i < 2 * KEYS; i++) {
      store.put(
          Bytes.utf8("/key" + (i * 37 % KEYS)),
          Bytes.utf8("<value " + i + ">" + "x".repeat(1024 + i)),
          new Revisions(2 + (i % KEYS), 2 + i, 1 + (i / KEYS)),
          0);
    }
    KeySpace tree = store.finish(0).restoredFor(FOUNDERS, Jump.NONE);
    Path file = home.resolve("saved.db");
    try (var export = EtcdExport.of(tree, new LogPosition(1, 9), ClusterOrigin.NEW, home);
        var out = Files.newOutputStream(file)) {
      export.writeTo(out);
    }
    Path member = home.resolve("member");
    Path journal = Files.createDirectories(DataFile.JOURNAL.in(member));
    Files.createDirectories(DataFile.SNAPSHOTS.in(member));
    EtcdImport.ofFile(file, EtcdImport.options(false, Optional.empty(), home, line -> {}))
        .continuing(0)
        .restore(FOUNDERS, Jump.TO_CLOCK, member, journal, line -> {});

    KeySpace restored = Backup.ofMember(member, journal).tree();
    assertEquals(tree.keysHash(), restored.keysHash());
    assertEquals(tree.changes().from(0), restored.changes().from(0));
    assertEquals(2 * KEYS, valuesIn(file).size());
    assertEquals(
        valuesIn(file), valuesIn(DurableFiles.list(DataFile.VALUES.in(member)).getFirst()));
  }

  private static List<String> valuesIn(Path file) throws IOException {
    return Pattern.compile("<value \\d+>")
        .matcher(Files.readString(file, ISO_8859_1))
        .results()
        .map(MatchResult::group)
        .toList();
  }
}
