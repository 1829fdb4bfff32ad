package io.conclave.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import io.conclave.etcd.EtcdWriter.Version;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the written directories by reading them with the reader for real etcd directories. */
class EtcdWriterTest {
  private static final Membership.Member SELF =
      new Membership.Member(new MemberId(7), "m1", List.of("http://127.0.0.1:2380"), false);

  @TempDir Path scratch;

  @ParameterizedTest
  @ValueSource(strings = {"v2.3-snapshots", "v2.3-history", "v2.3-auth", "v3.4-snapshots"})
  void writesWhatItsReaderFinds(String sample) throws Exception {
    Samples.unpack(sample, scratch);
    EtcdData before = read(scratch.resolve("m1"));
    KeySpace tree = before.tree().continuedFor(Membership.of(List.of(SELF)));
    for (Version version : Version.values()) {
      Path directory = scratch.resolve(version.name());
      ClusterMember self = EtcdWriter.write(tree, before.position(), version, directory);
      assertEquals("m1", self.name());
      EtcdData after = read(directory);
      assertEquals(before.position(), after.position());
      assertEquals(before.counts(), after.counts());
      assertEquals(List.of(new EtcdData.Member("m1", SELF.peerUrls())), after.members());
      assertEquals(before.tree().index(), after.tree().index());
      assertEquals(before.tree().auth(), after.tree().auth());
      assertEquals(before.tree().history(), after.tree().history());
      var nodes = before.tree().storedNodes();
      var written = after.tree().storedNodes();
      while (nodes.hasNext()) {
        assertEquals(onWallClock(nodes.next(), before), onWallClock(written.next(), after));
      }
    }
  }

  /** etcd's v2 store can't represent these keys. */
  @Test
  void leavesOutWhatOnlyV3CanName() throws Exception {
    Samples.unpack("v2.3-snapshots", scratch);
    EtcdData before = read(scratch.resolve("m1"));
    KeySpaceBatch batch = before.tree().continuedFor(Membership.of(List.of(SELF))).batch();
    for (String key : List.of("/zz", "/zz/below", "/zz/", "/zz//deep/er", "bare", "/..")) {
      var put = new KeyOperation.Put(Bytes.utf8(key), Bytes.utf8("x"), false, false, false);
      batch.apply(new Command.Operate(put), before.tree().stamp());
    }
    Path directory = scratch.resolve("back");
    EtcdWriter.write(batch.seal(), before.position(), Version.THREE, directory);
    KeySpace written = read(directory).tree();
    List<String> added = new ArrayList<>();
    for (var nodes = written.storedNodes(); nodes.hasNext(); ) {
      StoredNode node = nodes.next();
      if (node.createdIndex() > before.tree().index()) {
        added.add(node.depth() + " " + node.name().utf8());
      }
    }
    assertEquals(List.of("1 zz", "2 below"), added);
  }

  private static StoredNode onWallClock(StoredNode node, EtcdData data) {
    return new StoredNode(
        node.depth(),
        node.name(),
        node.directory(),
        node.value(),
        node.createdIndex(),
        node.modifiedIndex(),
        node.expires(),
        node.expires() ? node.deadline() + data.endMillis() : 0);
  }

  private static EtcdData read(Path directory) throws Exception {
    return EtcdDirectory.at(directory, Optional.empty())
        .orElseThrow()
        .read(Samples.options(directory));
  }
}
