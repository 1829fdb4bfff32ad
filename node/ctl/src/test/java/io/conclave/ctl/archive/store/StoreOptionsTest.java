package io.conclave.ctl.archive.store;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.util.List;
import org.junit.jupiter.api.Test;

final class StoreOptionsTest {
  @Test
  void aTargetThatLooksRemoteMustBeABucket() {
    for (String target :
        List.of(
            "vault:archive/",
            "me@vault:",
            "gs://b",
            "s3:/b",
            "S3://b",
            ":s3:b",
            "my drive:a",
            "[::1]:a")) {
      Stores.assertFails("put ./ in front", () -> StoreOptions.checkTarget(target));
      assertDoesNotThrow(() -> StoreOptions.checkTarget("./" + target));
    }
    for (String target : List.of("s3://b", "s3://b/a:b/", "copy", "/mnt/12:00")) {
      assertDoesNotThrow(() -> StoreOptions.checkTarget(target));
    }
  }
}
