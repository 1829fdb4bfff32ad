package io.conclave.persistence.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ReservedBlocksTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "ext4 | rw | 0 | 0 | 0 | true",
        "ext4 | rw | 7 | 0 | 0 | false",
        "ext4 | rw | 7 | 7 | 1000000 | true",
        "ext4 | rw,resuid=7 | 7 | 7 | 0 | true",
        "ext4 | rw,resuid=7 | 0 | 0 | feffffff | false",
        "ext4 | rw,resgid=5 | 7 | 4 5 | 0 | true",
        "btrfs | rw | 0 | 0 | 1ffffffffff | false",
        "nfs4 | rw | 0 | 0 | 1ffffffffff | false"
      })
  void onlyThePrivilegedUserOfTheFileSystemWritesThem(
      String type, String options, int user, String groups, String capabilities, boolean writes) {
    MountEntry mount = MountEntry.parse("1 0 8:1 / / rw - " + type + " disk " + options).getFirst();
    List<String> status =
        List.of(
            "Uid:\t9\t9\t9\t" + user,
            "Gid:\t9\t9\t9\t9",
            "Groups:\t" + groups + " ",
            "CapEff:\t" + capabilities);
    assertEquals(writes, ReservedBlocks.areWritable(mount, status));
  }
}
