package io.conclave.systemd;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ServiceTest {
  @Test
  void aProgramThatAServiceRunsIsNoService() {
    Map<String, String> environment = Map.of("SYSTEMD_EXEC_PID", "70");
    assertTrue(Service.isService(environment, 70, Optional.of(1L)));
    assertFalse(Service.isService(environment, 71, Optional.of(70L)));
    assertFalse(Service.isService(environment, 71, Optional.of(1L)), "an orphan");
  }

  @Test
  void anOldSystemdIsRecognizedAsTheParent() {
    assertTrue(Service.isService(Map.of(), 70, Optional.of(1L)));
    assertFalse(Service.isService(Map.of(), 71, Optional.of(70L)));
  }
}
