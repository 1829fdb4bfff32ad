package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.TreeOutline;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.tree.FileNode;
import io.conclave.keyspace.tree.FlatWalk;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class KeySpaceImportTest {

  private static final Bytes LARGE = Bytes.utf8("v".repeat(900));

  private KeySpaceImport store = new KeySpaceImport(0, ValueKeeper.IN_HEAP);

  @Test
  @Tag("gate")
  void keepsEveryRevisionOfARandomHistoryThroughASnapshot() {
    for (int seed = 0; seed < 20; seed++) {
      Random random = new Random(seed);
      long compacted = random.nextInt(100);
      store = new KeySpaceImport(compacted, ValueKeeper.IN_HEAP);
      TreeMap<String, Revisions> model = new TreeMap<>();
      Map<Long, Map<String, Revisions>> states = new TreeMap<>();
      for (long revision = 2; revision < 300; revision++) {
        for (String key : List.of("/a", "/a/b", "/a/b/c", "/a-b", "/d//", "e", "e/f")) {
          Revisions old = model.get(key);
          if (random.nextInt(4) == 0) {
            model.put(key, old == null ? Revisions.first(revision) : old.next(revision));
            store.put(Bytes.utf8(key), LARGE, model.get(key), 0);
          } else if (old != null && random.nextInt(6) == 0) {
            model.remove(key);
            store.delete(Bytes.utf8(key), revision);
          }
        }
        store.advanceTo(revision);
        states.put(revision, new TreeMap<>(model));
      }
      KeySpace tree = reloaded(store.finish(0));

      assertEquals(store.finish(0), tree);
      assertEquals(299, tree.revision());
      states.forEach((revision, keys) ->
          assertEquals(
              revision < compacted ? Optional.empty() : Optional.of(keys),
              tree.at(revision).map(KeySpaceImportTest::revisions)));
    }
  }

  @Test
  void aHugeDeleteKeepsItsEventsInOrder() {
    List<String> keys = new ArrayList<>();
    for (int i = 0; i < 3000; i++) {
      keys.add("/k/%04d".formatted(i));
      store.put(Bytes.utf8(keys.getLast()), LARGE, Revisions.first(2), 0);
    }
    Collections.rotate(keys, 2000);
    keys.forEach(key -> store.delete(Bytes.utf8(key), 3));
    KeySpace tree = reloaded(store.finish(0));

    assertEquals(keys.stream().map(key -> "3 delete " + key).toList(), changesFrom(tree, 3));
    assertEquals(3000, tree.at(2).orElseThrow().keyCount());
  }

  @Test
  void aDeleteAtTheCompactedRevisionCannotBeWatched() {
    store = new KeySpaceImport(5, ValueKeeper.IN_HEAP);
    put("/a", "1", 5);
    store.delete(Bytes.utf8("/gone"), 5);

    assertEquals(6, store.finish(0).changes().first());
    assertTrue(store.finish(0).canReadAt(5));
  }

  @Test
  void aKeyWhoseLeaseIsMissingStaysWithoutIt() {
    store.put(Bytes.utf8("/a"), LARGE, Revisions.first(2), 7);
    store.put(Bytes.utf8("/b"), LARGE, Revisions.first(3), -8);

    assertEquals(1, store.attachLeases(Map.of(-8L, 60L)));
    store.apply(new Command.Revoke(-8));
    KeySpace tree = reloaded(store.finish(0));

    assertEquals(Set.of("/a"), revisions(tree).keySet());
    assertEquals(List.of("4 delete /b"), changesFrom(tree, 4));
  }

  @Test
  void v2KeysKeepTheirIndexesAndAppearInAResumedV3Watch() {
    put("/new", "3", 2);
    KeySpace v2 = v2(set("/x", "1"), set("/x", "2"), set("/dir/old", "2"));

    assertEquals(0, store.mergeV2(v2, false).count());
    KeySpace tree = reloaded(store.finish(0));

    assertEquals(List.of("4 put /dir/old", "4 put /x"), changesFrom(tree, 3));
    assertEquals(Set.of("/new"), revisions(tree.at(2).orElseThrow()).keySet());
    assertEquals(2, file(tree, "/x").modifiedIndex());
    assertEquals(Revisions.first(4), file(tree, "/x").revisions());
    assertEquals(v2.history().eventAt(3), tree.history().eventAt(3));
    assertEquals(4, tree.index());
  }

  @Test
  void conflictsAreReportedAndDecidedForTheWinner() {
    for (boolean v2Wins : List.of(false, true)) {
      store = new KeySpaceImport(0, ValueKeeper.IN_HEAP);
      put("/differs", "v3", 20);
      put("/equal", "1", 21);
      put("/file/below", "1", 22);
      put("/expiring/key", "1", 23);
      put("/ttl", "1", 24);
      Ttl minute = new Ttl.Seconds(60);
      KeySpace v2 =
          v2(
              set("/differs", "v2"),
              set("/equal", "1"),
              set("/file", "v2"),
              new Command.Set(KeyPath.of("/expiring"), Bytes.EMPTY, true, minute, false),
              new Command.Set(KeyPath.of("/ttl"), Bytes.utf8("1"), false, minute, false));

      List<String> conflicts =
          store.mergeV2(v2, v2Wins).first().stream().map(each -> each.key().utf8()).toList();
      KeySpace tree = reloaded(store.finish(0));

      assertEquals(List.of("/differs", "/expiring", "/file", "/ttl"), conflicts);
      assertEquals(v2Wins ? "v2" : "v3", file(tree, "/differs").value().utf8());
      assertEquals("v2", file(tree, "/file").value().utf8());
      assertEquals(v2Wins, file(tree, "/file/below") == null);
      assertEquals(v2Wins, file(tree, "/ttl").expires());
      assertEquals(v2Wins, tree.root().descendantOrNull(KeyPath.of("/expiring").names()).expires());
      assertEquals(Revisions.first(21), file(tree, "/equal").revisions());
    }
  }

  @Test
  void anOldOutlineDoesNotApplyToKeysThatHaveChanged() {
    Ttl minute = new Ttl.Seconds(60);
    KeySpace saved =
        v2(
            new Command.Set(KeyPath.of("/empty"), Bytes.EMPTY, true, new Ttl.Permanent(), false),
            new Command.Set(KeyPath.of("/kept"), LARGE, false, minute, false),
            new Command.Set(KeyPath.of("/rewritten"), LARGE, false, minute, false));
    TreeCodec.Reader outline = new TreeCodec.Reader();
    TreeOutline.write(saved, outline::accept);
    put("/kept", "1", 2);
    put("/rewritten", "2", 9);

    store.restoreV2(outline.finish(), saved.revision());
    KeySpace tree = reloaded(store.finish(0));

    assertEquals(60_000, file(tree, "/kept").deadline());
    assertFalse(file(tree, "/rewritten").expires());
    assertTrue(tree.root().descendantOrNull(KeyPath.of("/empty").names()).isDirectory());
    assertEquals(0, tree.history().size());
  }

  @Test
  void anOldOutlineDoesNotExpireKeysThatWereWrittenLater() {
    Ttl minute = new Ttl.Seconds(60);
    KeySpace saved =
        v2(
            new Command.Set(KeyPath.of("/changed"), Bytes.EMPTY, true, minute, false),
            new Command.Set(KeyPath.of("/same"), Bytes.EMPTY, true, minute, false),
            set("/same/old", "1"));
    TreeCodec.Reader outline = new TreeCodec.Reader();
    TreeOutline.write(saved, outline::accept);
    put("/same/old", "1", 3);
    put("/changed/below/new", "2", 4);

    assertEquals(1, store.restoreV2(outline.finish(), saved.revision()));
    KeySpace tree = reloaded(store.finish(0));

    assertFalse(tree.root().descendantOrNull(KeyPath.of("/changed").names()).expires());
    assertTrue(tree.root().descendantOrNull(KeyPath.of("/same").names()).expires());
  }

  private void put(String key, String value, long revision) {
    store.put(Bytes.utf8(key), Bytes.utf8(value), Revisions.first(revision), 0);
  }

  private static Command set(String key, String value) {
    return new Command.Set(KeyPath.of(key), Bytes.utf8(value), false, new Ttl.Permanent(), false);
  }

  private static KeySpace v2(Command... commands) {
    KeySpace tree = KeySpace.initial(KeySpace.HISTORY_MAX_DEFAULT);
    for (Command command : commands) {
      tree = tree.apply(command, new Stamp(5000, 1_700_000_000_000L)).after();
    }
    return tree;
  }

  private static FileNode file(KeySpace tree, String key) {
    return tree.root().keyOrNull(Bytes.utf8(key));
  }

  private static KeySpace reloaded(KeySpace tree) {
    TreeCodec.Reader reader = new TreeCodec.Reader();
    TreeCodec.write(tree, List.of(), reader::accept, reader::acceptLarge);
    return reader.finish();
  }

  private static Map<String, Revisions> revisions(KeySpace tree) {
    Map<String, Revisions> keys = new TreeMap<>();
    for (FlatWalk walk = new FlatWalk(tree.root(), KeyRange.ALL); walk.next(); ) {
      keys.put(walk.key().utf8(), walk.file().revisions());
    }
    return keys;
  }

  private static List<String> changesFrom(KeySpace tree, long revision) {
    List<String> all = new ArrayList<>();
    for (var next = tree.changes().from(revision);
        next.isPresent();
        next = tree.changes().from(next.get().revision() + 1)) {
      next.get()
          .forEach(
              KeyRange.ALL,
              change ->
                  all.add(
                      change.revision()
                          + (change.now().isPresent() ? " put " : " delete ")
                          + change.key().utf8()));
    }
    return all;
  }
}
