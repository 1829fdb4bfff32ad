package io.conclave.etcd;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import java.time.Instant;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EtcdStoreTest {
  private static final long SECOND = 1_000_000_000L;
  private static final long START = Instant.parse("2026-01-31T12:00:00Z").getEpochSecond();
  private static final long LAST_WRITE = 1000 * (START + 7200);

  /** A leader of 3.1 and later writes the time only while there are TTLs. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void withoutTtlsTheFilesTellWhenTheLogEnds(boolean savesTimes) {
    EtcdStore store = new EtcdStore("0", "1");
    store.setRules(new EtcdStore.Rules(true, savesTimes, false));
    assertEquals(LAST_WRITE, store.end(LAST_WRITE));
    Bytes key = Bytes.utf8("/1/lock");
    store.set(key, false, Bytes.utf8("me"), (START + 2) * SECOND, false);
    store.expire((START + 1) * SECOND);
    assertEquals(1000 * (START + 1), store.end(LAST_WRITE));
    store.expire((START + 3) * SECOND);
    assertEquals(savesTimes ? LAST_WRITE : 1000 * (START + 3), store.end(LAST_WRITE));
  }
}
