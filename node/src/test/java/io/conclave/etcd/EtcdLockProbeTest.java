package io.conclave.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.Optional;
import org.junit.jupiter.api.Test;

class EtcdLockProbeTest {
  private static final String LOCK = "1: FLOCK  ADVISORY  WRITE 17812 08:11:262147 0 EOF";

  @Test
  void aLockIsOfAFileOnTheSameDiskOnly() {
    assertEquals(Optional.of(EtcdLockProbe.file(0x811, 262147)), EtcdLockProbe.locked(LOCK));
    assertNotEquals(Optional.of(EtcdLockProbe.file(0x821, 262147)), EtcdLockProbe.locked(LOCK));
    assertNotEquals(Optional.of(EtcdLockProbe.file(0x811, 262148)), EtcdLockProbe.locked(LOCK));
  }

  @Test
  void aFileOfBtrfsIsFoundByItsNumber() {
    String lock = "2: OFDLCK ADVISORY  WRITE -1 00:1f:300 0 EOF";
    assertEquals(Optional.of(EtcdLockProbe.file(0x23, 300)), EtcdLockProbe.locked(lock));
  }
}
