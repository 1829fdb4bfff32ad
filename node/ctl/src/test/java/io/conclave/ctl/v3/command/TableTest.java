package io.conclave.ctl.v3.command;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class TableTest {
  @Test
  void aLongCellIsWrappedAtSpaces() {
    assertEquals(
        """
        +----+--------------------------------+
        | ID |             ERRORS             |
        +----+--------------------------------+
        |  1 |  memberID:10276657743932975437 |
        |    |                 alarm:NOSPACE  |
        +----+--------------------------------+
        """,
        new Table("id", "errors").add(1, "memberID:10276657743932975437 alarm:NOSPACE ").grid());
  }

  @Test
  void wideCharactersTakeTwoColumns() {
    assertEquals(
        "+------+\n| NAME |\n+------+\n| 東京 |\n+------+\n", new Table("name").add("東京").grid());
  }

  @Test
  void sizesAreRoundedAsInEtcdctl() {
    assertEquals(
        List.of("0 B", "10 B", "999 B", "1.0 kB", "10 kB", "20 kB", "22 kB", "1000 kB", "2.1 GB"),
        LongStream.of(0, 10, 999, 1000, 9960, 20_480, 21_500, 999_999, 1L << 31)
            .mapToObj(Table::size)
            .toList());
  }
}
