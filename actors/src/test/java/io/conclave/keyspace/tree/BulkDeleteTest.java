package io.conclave.keyspace.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.conclave.base.Bytes;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.FlatKey;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Revisions;
import java.util.List;
import org.junit.jupiter.api.Test;

final class BulkDeleteTest {
  @Test
  void aDirectoryThatLosesAllItsKeysIsNotCopied() {
    var tree = new TreeEdit(Directory.EMPTY_ROOT);
    for (String name : List.of("/a", "/a/b", "/a/b/c", "/a/b/d/e", "/z")) {
      Bytes key = Bytes.utf8(name);
      FileNode file =
          FileNode.of(FlatKey.name(key), Bytes.EMPTY, 1, 1, Deadline.NEVER, Revisions.first(1), 0);
      tree.putKey(key, file, 1);
    }
    var split = BulkDelete.ofRange(tree.root(), KeyRange.withPrefix(Bytes.utf8("/a/")));
    assertEquals(2, split.kept().keys());
    assertEquals(3, split.deleted().keys());
    assertSame(node(tree.root(), "/a/b"), node(split.deleted(), "/a/b"));
  }

  private static Node node(Directory root, String key) {
    return root.descendantOrNull(FlatKey.names(Bytes.utf8(key)));
  }
}
