package io.conclave.systemd;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.persistence.disk.MountEntry;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class SandboxTest {
  private static final Sandbox UNIT =
      sandbox(
          """
          1 0 8:1 / / rw,relatime shared:1 - ext4 /dev/sda1 rw
          6 1 0:22 / /scratch rw - tmpfs tmpfs rw
          7 6 0:22 /systemd-private-1f-conclave.service-x/tmp /scratch rw - tmpfs tmpfs rw
          10 1 8:3 /systemd-private-1f-x/tmp /mnt/a\\040b rw - ext4 /dev/sdc1 rw
          """,
          "");

  private static final String HOST =
      """
      1 0 8:1 / / rw - ext4 /dev/sda1 rw
      2 1 0:30 / /run rw - tmpfs tmpfs rw
      """;

  private static Sandbox sandbox(String mounts, String mountsOfManager) {
    return new Sandbox(MountEntry.parse(mounts), MountEntry.parse(mountsOfManager));
  }

  @ParameterizedTest
  @CsvSource({
    "0:40 /var-tmp /var/tmp, true, true",
    "0:40 /var-tmp /var/tmp, false, true",
    "0:40 / /var/tmp, true, true",
    "0:40 / /var, true, true",
    "0:40 / /var/tmp, false, false",
    "0:30 /tmp /var/tmp, true, false",
    "0:30 /tmp /var/tmp, false, false",
  })
  void aTmpfsIsDeletedAtTheStopIfOnlyTheServiceHasIt(
      String mount, boolean seesManager, boolean isDeleted) {
    Sandbox unit = sandbox(HOST + "3 1 " + mount + " rw - tmpfs tmpfs rw", seesManager ? HOST : "");
    assertEquals(isDeleted, unit.isDeletedAtStop(Path.of("/var/tmp/data")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--restore-from /tmp/s.db: no such file or directory",
        "/home/a/log (Permission denied)",
        "mkdir /usr/local/data: Read-only file system",
        "the start has failed: java.nio.file.AccessDeniedException: /root/a",
      })
  void anErrorThatTheUnitMayHaveCausedGetsTheHint(String message) {
    String explained = Sandbox.withHint(message);
    assertTrue(explained.startsWith(message + ". If the path works in your shell"), explained);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/var/lib/conclave/data: No space left on device",
        "Error: etcdserver: permission denied",
        "http://10.0.0.1/home/a does not respond",
      })
  void theUnitIsNotBlamedForOtherErrors(String message) {
    assertEquals(message, Sandbox.withHint(message));
  }

  @ParameterizedTest
  @CsvSource({"shared:5, true", "shared:5 master:2, false"})
  void withAHiddenManagerATmpThatFollowsNoMountOfTheHostIsPrivate(String tags, boolean isDeleted) {
    String mounts =
        "1 0 8:1 / / rw master:1 - ext4 a rw\n2 1 0:9 / /tmp rw " + tags + " - tmpfs tmpfs rw";
    assertEquals(isDeleted, sandbox(mounts, "").isDeletedAtStop(Path.of("/tmp/a")));
  }

  @Test
  void aLinkIsFollowedToItsHiddenTarget(@TempDir Path directory) throws IOException {
    Path link = Files.createSymbolicLink(directory.resolve("data"), Path.of("/scratch/data"));
    assertTrue(UNIT.isDeletedAtStop(link.resolve("member")));
  }

  @Test
  void aLoopOfLinksEnds(@TempDir Path directory) throws IOException {
    Path link = Files.createSymbolicLink(directory.resolve("loop"), Path.of("loop"));
    assertFalse(UNIT.isDeletedAtStop(link));
  }

  @Test
  void onlyAPrivateTmpIsDeletedAtStop() {
    assertTrue(UNIT.isDeletedAtStop(Path.of("/scratch/data")));
    assertTrue(UNIT.isDeletedAtStop(Path.of("/mnt/a b/data")));
    assertFalse(UNIT.isDeletedAtStop(Path.of("/var/lib/conclave")));
  }
}
