package io.conclave.member.agreement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.conclave.auth.AuthChange;
import io.conclave.base.Bytes;
import io.conclave.base.Value;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.DiskValue;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.key.ValueKeeper;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class StateHashTest {
  private static final List<Command> WRITES = writes("small", "a", 60, "secret");

  private static List<Command> writes(String small, String large, long ttl, String password) {
    return List.of(
        new Command.RaiseVersion(CommandVersion.AGREEMENT.number),
        DivergingCluster.set("/dir/small", small),
        DivergingCluster.set("/large", large.repeat(2000)),
        new Command.Grant(7, ttl),
        new Command.ChangeAuth(
            new AuthChange.SetPassword(Bytes.utf8("ann"), Bytes.utf8(password), true)));
  }

  private static KeySpace tree(List<Command> writes, int historyMax, ValueKeeper values) {
    KeySpaceBatch batch = KeySpace.initial(historyMax).batch(values);
    writes.forEach(write -> batch.apply(write, Stamp.ZERO));
    return batch.seal();
  }

  private static KeySpace tree(List<Command> writes) {
    return tree(writes, 100, ValueKeeper.IN_HEAP);
  }

  private record Damaged(int length, long checksum, String file) implements DiskValue {
    @Override
    public Bytes cachedOrNull() {
      return null;
    }

    @Override
    public Bytes read() {
      throw new AssertionError("the value was read");
    }

    @Override
    public boolean repair(Bytes bytes) {
      return false;
    }

    @Override
    public Check verify() {
      return Check.DAMAGED;
    }

    @Override
    public IdentityHashMap<Value, Bytes> readNeighbours(List<Value> values) {
      return new IdentityHashMap<>();
    }
  }

  /** Another hash would raise a false alarm during a rolling upgrade. */
  @Test
  void theHashIsTheSameInEveryRelease() {
    assertEquals(-4133811904400185259L, StateHash.of(tree(WRITES)));

    List<Command> withQuota = new ArrayList<>(WRITES);
    withQuota.add(new Command.RaiseVersion(CommandVersion.PREFIX_QUOTA.number));
    withQuota.add(new Command.SetQuota(Bytes.utf8("/dir/"), 300));
    assertEquals(-434171151357449563L, StateHash.of(tree(withQuota)));
  }

  @Test
  void valuesLeasesAndUsersCount() {
    for (List<Command> other :
        List.of(
            writes("smell", "a", 60, "secret"),
            writes("small", "b", 60, "secret"),
            writes("small", "a", 61, "secret"),
            writes("small", "a", 60, "sacred"))) {
      assertNotEquals(StateHash.of(tree(WRITES)), StateHash.of(tree(other)));
    }
  }

  @Test
  void aSnapshotAShortHistoryAndADamagedFileDoNotCount() {
    long hash = StateHash.of(tree(WRITES));
    var reader = new TreeCodec.Reader();
    TreeCodec.write(tree(WRITES), reader::accept);
    assertEquals(hash, StateHash.of(reader.finish()));
    ValueKeeper damaging = bytes -> new Damaged(bytes.length(), bytes.checksum(), "");
    assertEquals(hash, StateHash.of(tree(WRITES, 1, damaging)));
  }

  @Test
  void theCommandsOfACheckKeepTheirBytesAndChangeNothing() {
    Map<String, Command> commands =
        Map.of(
            "0917", new Command.CheckState(),
            "0918000000000000000102ffffffffffffffff",
                new Command.ReportState(new MemberId(1), 2, -1),
            "0919000000000000000102", new Command.FetchState(new MemberId(1), 2));
    commands.forEach((hex, command) -> {
      Bytes bytes = CommandCodec.encode(command);
      assertEquals(hex, HexFormat.of().formatHex(bytes.unsafeArray()));
      assertEquals(command, CommandCodec.decode(bytes));
      assertEquals(tree(WRITES), tree(WRITES).apply(command, Stamp.ZERO).after());
    });
  }
}
