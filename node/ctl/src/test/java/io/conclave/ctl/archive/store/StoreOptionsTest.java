package io.conclave.ctl.archive.store;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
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

  @Test
  void anExistingDirectoryIsLocalWhateverItsName() throws IOException {
    // Only a relative path can look remote.
    Path directory = Files.createTempDirectory(Path.of(""), "vault:");
    try {
      assertDoesNotThrow(() -> StoreOptions.checkTarget(directory.toString()));
    } finally {
      Files.delete(directory);
    }
  }
}
