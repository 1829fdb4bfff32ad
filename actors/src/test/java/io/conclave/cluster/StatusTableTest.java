package io.conclave.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.base.Bytes;
import io.conclave.raft.core.MemberId;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class StatusTableTest {
  private static final MemberId A = new MemberId(1);
  private static final MemberId B = new MemberId(2);
  private static final Bytes OLD = Bytes.utf8("old");
  private static final Bytes NEW = Bytes.utf8("new");

  @Test
  void aRestartedMemberReplacesItsOldEntryAfterOneMerge() {
    StatusTable peer = StatusTable.EMPTY.with(A, OLD).with(B, OLD).with(A, OLD);
    StatusTable restarted = StatusTable.EMPTY.with(A, NEW).mergeData(peer).with(A, NEW);
    assertEquals(NEW, peer.mergeData(restarted).entries().get(A).status());
    assertEquals(peer.mergeData(restarted), restarted.mergeData(peer));
  }

  @Test
  void anEntryThatIsNotRenewedDropsOutAndStaysOut() {
    StatusTable before = StatusTable.EMPTY.with(B, OLD);
    StatusTable table = before;
    for (int i = 0; i < StatusTable.STAMPS_KEPT; i++) {
      table = table.with(A, NEW);
    }
    assertEquals(Set.of(A), table.mergeData(before).entries().keySet());
  }

  @Test
  void theNumberOfEntriesIsLimited() {
    StatusTable table = StatusTable.EMPTY;
    for (int id = 1; id <= 100; id++) {
      table = table.with(new MemberId(id), NEW);
    }
    assertEquals(StatusTable.ENTRIES_MAX, table.entries().size());
  }

  @Test
  void theSerializerRestoresATableAndRefusesAnOversizedEntry() {
    var serializer = new StatusTableSerializer();
    StatusTable table = StatusTable.EMPTY.with(A, OLD).with(B, NEW);
    assertEquals(table, serializer.fromBinary(serializer.toBinary(table)));
    Bytes large = Bytes.adopt(new byte[StatusTable.STATUS_BYTES_MAX + 1]);
    byte[] bytes = serializer.toBinary(table.with(A, large));
    assertThrows(IllegalArgumentException.class, () -> serializer.fromBinary(bytes));
  }

  @Test
  void theSerializerRefusesAStampThatWouldOverflow() {
    var serializer = new StatusTableSerializer();
    byte[] bytes =
        serializer.toBinary(new StatusTable(Map.of(A, new StatusTable.Entry(Long.MAX_VALUE, OLD))));
    assertThrows(IllegalArgumentException.class, () -> serializer.fromBinary(bytes));
  }
}
