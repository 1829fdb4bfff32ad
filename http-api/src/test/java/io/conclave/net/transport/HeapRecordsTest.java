package io.conclave.net.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HeapRecordsTest {
  @ParameterizedTest
  @CsvSource({
    "'', 1703030002aabb, true",
    "17030300, 02aabb1703030001cc, true",
    "'', 1703030002aa, false",
    "1703030002aa, bb1703, false"
  })
  void onlyCompleteRecordsEnterTheHeap(String held, String more, boolean isInHeap) {
    ByteBuf all =
        HeapRecords.cumulate(UnpooledByteBufAllocator.DEFAULT, direct(held), direct(more));
    assertEquals(held + more, ByteBufUtil.hexDump(all));
    assertEquals(isInHeap, all.hasArray());
    all.release();
  }

  private static ByteBuf direct(String hex) {
    return Unpooled.directBuffer().writeBytes(ByteBufUtil.decodeHexDump(hex));
  }
}
