package io.conclave.ctl.archive.copy;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pins the files in which an archiver keeps the progress of its copy. */
final class CopyStateTest {
  private static final String OF_RELEASE_120 =
      """
      target=/first
      revision=7
      time=1970-01-01T00:00:01Z
      error=
      """;
  private static final String OF_RELEASE_130 =
      """
      target=/second
      revision=9
      time=1970-01-01T00:00:04Z
      error=full
      oldest=1970-01-01T00:00:02Z
      keep=PT720H
      keys=AB12
      keys-since=1970-01-01T00:00:03Z
      keys-expiry=1970-01-01T00:00:05Z
      inode=42
      """;

  @Test
  void theStatesOfReleasedArchiversAreRead(@TempDir Path archive) throws IOException {
    Files.writeString(archive.resolve("copy-former"), OF_RELEASE_120);
    Files.writeString(archive.resolve("copy"), OF_RELEASE_130);
    assertEquals(
        new CopyState("/first", 7, Instant.ofEpochSecond(1), ""), CopyState.of(archive, "/first"));
    assertEquals(
        new CopyState(
            "/second",
            9,
            Instant.ofEpochSecond(4),
            "full",
            Optional.of(Instant.ofEpochSecond(2)),
            Duration.ofDays(30),
            new CopyState.Keys(
                "AB12", Instant.ofEpochSecond(3), Optional.of(Instant.ofEpochSecond(5))),
            "42"),
        CopyState.of(archive, "/second"));
  }
}
