package io.conclave.keyspace;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.auth.AuthChange;
import io.conclave.base.Bytes;
import io.conclave.keyspace.history.AttributeChange;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.raft.core.Stamp;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class AttributeCodecTest {
  @Test
  void theStoredFormatStays() {
    KeyPath path = KeyPath.of(Bytes.utf8("/a"));
    assertStoredAs("010109", new AttributeChange.Auth(new AuthChange.Enable(), true));
    assertStoredAs("02022f610000000000000009", new AttributeChange.DirectorySet(path, 9));
    assertStoredAs("03022f61", new AttributeChange.DirectoryRemoved(path));
    assertStoredAs("04022f610000000000000009", new AttributeChange.KeyTtl(path, 9));
    assertStoredAs("06012f07", new AttributeChange.Quota(Bytes.utf8("/"), 7));
    assertStoredAs("05", new AttributeChange.Clock());
  }

  private static void assertStoredAs(String hex, AttributeChange.Effect effect) {
    var change = new AttributeChange(3, new Stamp(6, 7), effect);
    Bytes stored = Bytes.adopt(HexFormat.of().parseHex("060000000000000007" + hex));
    assertEquals(stored, AttributeCodec.encode(change));
    assertEquals(change, AttributeCodec.decode(3, stored));
  }
}
