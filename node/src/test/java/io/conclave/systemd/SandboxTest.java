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
          2 1 8:1 /usr /usr ro,relatime shared:2 master:1 - ext4 /dev/sda1 rw
          3 2 8:1 /usr/local/open /usr/local/open rw,relatime - ext4 /dev/sda1 rw
          4 1 0:20 /systemd/inaccessible/dir /home ro,nosuid - tmpfs tmpfs rw,mode=755
          5 1 0:21 / /root ro,nosuid - tmpfs tmpfs ro,mode=755
          6 1 0:22 / /scratch rw - tmpfs tmpfs rw
          7 6 0:22 /systemd-private-1f-conclave.service-x/tmp /scratch rw - tmpfs tmpfs rw
          8 1 0:20 /systemd/inaccessible/dir /srv/secret ro - tmpfs tmpfs rw
          9 1 8:2 / /mnt/broken ro,relatime - ext4 /dev/sdb1 ro,errors=remount-ro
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
    assertEquals(isDeleted, unit.explain("/var/tmp/data").contains("The systemd unit"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--restore-from /scratch/s.db: no such file or directory | PrivateTmp=no",
        "open /home/a/key.pem: permission denied | ProtectHome=no",
        "cannot read \"/root/etcd.yaml\" | ProtectHome=no",
        "/etc/a.crt and /srv/secret/a.key are unusable | InaccessiblePaths",
        "mkdir /usr/local/data: Read-only file system | ReadWritePaths",
        "/var/../home/a/log (Permission denied) | ProtectHome=no",
      })
  void anErrorAboutARestrictedPathGetsItsRemedy(String message, String remedy) {
    String explained = UNIT.explain(message);
    assertTrue(explained.startsWith(message + ". The systemd unit "), explained);
    assertTrue(explained.contains(remedy), explained);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "open /usr/local/a.key: no such file or directory",
        "/usr/local/open/data: Read-only file system",
        "/mnt/broken/data: Read-only file system",
        "/homework/data: permission denied",
        "http://10.0.0.1/home/a does not respond",
      })
  void theUnitIsNotBlamedForOtherErrors(String message) {
    assertEquals(message, UNIT.explain(message));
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
    Path link = Files.createSymbolicLink(directory.resolve("certs"), Path.of("/srv/secret/certs"));
    String explained = UNIT.explain("open " + link.resolve("a.key") + ": permission denied");
    assertTrue(explained.contains("hides /srv/secret "), explained);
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
