package io.conclave.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthState;
import io.conclave.auth.EtcdTokens;
import io.conclave.auth.Role;
import io.conclave.base.Bytes;
import io.conclave.base.UnreadableValue;
import io.conclave.base.Value;
import io.conclave.etcd.EtcdWriter.Version;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.v3.EtcdExport;
import io.conclave.etcd.v3.ImportOptions;
import io.conclave.fake.FakeDiskValue;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.Revisions;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.Jump;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.keyspace.state.KeySpaceImport;
import io.conclave.keyspace.tree.StoredNode;
import io.conclave.persistence.backup.ClusterOrigin;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.io.IOException;
import java.nio.file.Files;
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

  private static final LogPosition POSITION = new LogPosition(2, 9);

  @TempDir Path scratch;

  @ParameterizedTest
  @ValueSource(strings = {"TWO", "THREE"})
  void aPrivateGuestIsRenamedInTheV2Store(Version version) throws Exception {
    var none = Role.Permissions.ABSENT;
    var add = new AuthChange.ThroughV3(new AuthChange.PutRole(Role.GUEST, none, none, none));
    KeySpace tree =
        KeySpace.initial(EtcdStore.HISTORY).apply(new Command.ChangeAuth(add), Stamp.ZERO).after();
    Path directory = scratch.resolve("written");
    write(tree.restoredFor(Membership.of(List.of(SELF)), Jump.NONE), version, POSITION, directory);
    KeySpace back = read(directory).tree();
    assertEquals(List.of(Bytes.utf8("guest-v3")), List.copyOf(back.auth().rolesByName().keySet()));
    assertEquals(version == Version.THREE, back.commandVersion() >= CommandVersion.V3_MARKS.number);
  }

  @ParameterizedTest
  @ValueSource(strings = {"v2.3-snapshots", "v2.3-history", "v2.3-auth", "v3.4-snapshots"})
  void writesWhatItsReaderFinds(String sample) throws Exception {
    Samples.unpack(sample, scratch);
    EtcdData before = read(scratch.resolve("m1"));
    KeySpace tree = before.tree().restoredFor(Membership.of(List.of(SELF)), Jump.NONE);
    for (Version version : List.of(Version.TWO, Version.THREE)) {
      Path directory = scratch.resolve(version.name());
      ClusterMember self = write(tree, version, before.position(), directory).self();
      assertEquals("m1", self.name());
      EtcdData after = read(directory);
      assertEquals(before.position(), after.position());
      assertEquals(before.counts(), after.counts());
      assertEquals(
          List.of(new EtcdData.Member(after.memberId(), "m1", SELF.peerUrls(), false)),
          after.members());
      assertEquals(before.tree().index(), after.tree().index());
      AuthState auth = before.tree().auth();
      boolean hasV3Users = version == Version.THREE && !auth.users().isEmpty();
      assertEquals(hasV3Users ? EtcdTokens.revoke(auth) : auth, after.tree().auth());
      assertEquals(before.tree().history(), after.tree().history());
      var nodes = before.tree().storedNodes();
      var written = after.tree().storedNodes();
      while (nodes.hasNext()) {
        assertEquals(onWallClock(nodes.next(), before), onWallClock(written.next(), after));
      }
    }
  }

  @Test
  void theTermOutlastsASnapshotFileAndItsRestore() throws Exception {
    KeySpace tree = KeySpace.initial(10).restoredFor(Membership.of(List.of(SELF)), Jump.NONE);
    Path file = scratch.resolve("saved.db");
    try (var export = EtcdExport.of(tree, new LogPosition(17, 90), ClusterOrigin.NEW, scratch);
        var out = Files.newOutputStream(file)) {
      export.writeTo(out);
    }
    try (BoltFile database = BoltFile.open(file)) { // as release 1.4.0 writes it
      assertEquals(
          Optional.of(Bytes.copyOf(new byte[] {0, 0, 0, 0, 0, 0, 0, 17})),
          database.get("conclave", "term"));
    }
    var options = EtcdImport.options(false, Optional.empty(), scratch, line -> {});
    assertEquals(17, EtcdImport.ofFile(file, options).continuing(0).term());
    Path directory = scratch.resolve("restored");
    EtcdWriter.restore(
        file,
        Jump.TO_CLOCK,
        tree.members().getFirst(),
        tree.members(),
        directory,
        Optional.empty(),
        line -> {});
    assertEquals(17, read(directory).term());
    assertEquals(new LogPosition(1, 90), read(directory).position());
  }

  /** etcd's v2 store can't represent these keys. */
  @Test
  void theDirectoryBelongsToAMemberWithAName() throws Exception {
    var added = new Membership.Member(new MemberId(1), "", List.of("http://127.0.0.1:2390"), true);
    KeySpace tree =
        KeySpace.initial(10).restoredFor(Membership.of(List.of(added, SELF)), Jump.NONE);
    assertEquals("m1", write(tree, Version.THREE, POSITION, scratch.resolve("back")).self().name());
  }

  @Test
  void leavesOutWhatOnlyV3CanName() throws Exception {
    Samples.unpack("v2.3-snapshots", scratch);
    EtcdData before = read(scratch.resolve("m1"));
    KeySpaceBatch batch =
        before.tree().restoredFor(Membership.of(List.of(SELF)), Jump.NONE).batch();
    for (String key : List.of("/zz", "/zz/below", "/zz/", "/zz//deep/er", "bare", "/..")) {
      var put = new KeyOperation.Put(Bytes.utf8(key), Bytes.utf8("x"), false, false, false);
      batch.apply(new Command.Operate(put), before.tree().stamp());
    }
    Path directory = scratch.resolve("back");
    write(batch.seal(), Version.THREE, before.position(), directory);
    KeySpace written = readV2(directory);
    List<String> added = new ArrayList<>();
    for (var nodes = written.storedNodes(); nodes.hasNext(); ) {
      StoredNode node = nodes.next();
      if (node.createdIndex() > before.tree().index()) {
        added.add(node.depth() + " " + node.name().utf8());
      }
    }
    assertEquals(List.of("1 zz", "2 below"), added);
  }

  /** The v2 store would change a binary value, and never expire a key with a lease. */
  @Test
  void binaryAndLeasedKeysAreOnlyInTheV3Store() throws Exception {
    KeySpace tree = v3Keys();
    Path directory = scratch.resolve("back");
    assertEquals(2, write(tree, Version.THREE, POSITION, directory).onlyInV3());
    assertEquals(1, readV2(directory).keyCount());
    assertEquals(tree.keysHash(), read(directory).tree().keysHash());
  }

  @Test
  void etcd36GetsNoV2Store() throws Exception {
    KeySpace tree = v3Keys();
    Path directory = scratch.resolve("back");
    write(tree, Version.named("3.6").orElseThrow(), POSITION, directory);
    assertEquals(tree.keysHash(), read(directory).tree().keysHash());
    IOException empty = assertThrows(IOException.class, () -> readV2(directory));
    assertTrue(empty.getMessage().contains("no keys"), empty.getMessage());
  }

  @Test
  void v3DataIsNeverReportedAsOfEtcd2() throws Exception {
    Samples.unpack("v2.3-snapshots", scratch);
    KeySpace tree =
        read(scratch.resolve("m1")).tree().restoredFor(Membership.of(List.of(SELF)), Jump.NONE);
    write(tree, Version.TWO, POSITION, scratch.resolve("two"));
    write(tree, Version.THREE, POSITION, scratch.resolve("three"));
    Files.move(scratch.resolve("three/member/snap/db"), scratch.resolve("two/member/snap/db"));
    assertEquals("3", read(scratch.resolve("two")).version());
  }

  @Test
  void aJumpKeepsTheV3History() throws Exception {
    KeySpace tree = v3Keys();
    Path directory = scratch.resolve("back");
    new EtcdWriter(tree, POSITION, Version.THREE, true, unused -> {}).write(directory);
    KeySpace back = read(directory).tree();
    assertEquals(tree.index() + Jump.FIXED_DISTANCE, back.revision());
    assertEquals(tree.changes().from(0), back.changes().from(0));
  }

  @Test
  void aFailureLeavesNothingBehind() throws Exception {
    Value damaged =
        new FakeDiskValue(
            Bytes.adopt(new byte[5000]),
            () -> {
              throw new UnreadableValue(UnreadableValue.Reason.DAMAGED, "a value is damaged");
            });
    KeySpaceImport store = new KeySpaceImport(0, ValueKeeper.IN_HEAP);
    store.put(Bytes.utf8("k"), damaged, Revisions.first(2), 0);
    KeySpace tree = store.finish(0).restoredFor(Membership.of(List.of(SELF)), Jump.NONE);
    IOException failed =
        assertThrows(IOException.class, () -> write(tree, Version.THREE, POSITION, scratch));
    assertEquals("a value is damaged", failed.getMessage());
    assertEquals(0, scratch.toFile().list().length);
  }

  private static KeySpace v3Keys() {
    KeySpaceBatch batch =
        KeySpace.initial(1000).restoredFor(Membership.of(List.of(SELF)), Jump.NONE).batch();
    batch.apply(new Command.RaiseVersion(CommandVersion.VALUE_FILES.number), Stamp.ZERO);
    batch.apply(new Command.Grant(5, 60), Stamp.ZERO);
    batch.apply(put("/text", Bytes.utf8("\uFFFD is text too"), 0), Stamp.ZERO);
    batch.apply(put("/binary", Bytes.adopt(new byte[] {-1}), 0), Stamp.ZERO);
    batch.apply(put("/leased", Bytes.EMPTY, 5), Stamp.ZERO);
    return batch.seal();
  }

  private static Command put(String key, Bytes value, long lease) {
    return new Command.Operate(
        new KeyOperation.Put(Bytes.utf8(key), value, lease, false, false, false));
  }

  private static KeySpace readV2(Path directory) throws IOException {
    var options = new ImportOptions(true, Optional.empty(), directory, unused -> {});
    return EtcdDirectory.at(directory, Optional.empty()).orElseThrow().read(options).tree();
  }

  private static EtcdWriter.Written write(
      KeySpace tree, Version version, LogPosition position, Path directory) throws IOException {
    return new EtcdWriter(tree, position, version, false, unused -> {}).write(directory);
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
