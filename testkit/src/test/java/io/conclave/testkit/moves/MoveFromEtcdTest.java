package io.conclave.testkit.moves;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.commands.Etcdctl;
import io.conclave.testkit.process.Keys;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.MemberProcess;
import io.conclave.testkit.process.ProcessCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The commands of docs/start/migrate.md, on a data directory that etcd 2.3 wrote. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("campaign")
@Tag("portable")
class MoveFromEtcdTest {
  private static final Path SAMPLE =
      Path.of("..", "node", "src", "test", "resources", "etcd", "v2.3-snapshots.zip");
  private static final Path V3_SAMPLES =
      Path.of("..", "node", "src", "test", "resources", "etcd-v3", "samples.zip");

  @TempDir private Path home;

  @Test
  void thereAndBack() throws Exception {
    unpack(SAMPLE);
    Path moved = home.resolve("moved");
    String taken =
        Etcdctl.expect(0, "backup", "--data-dir", home.resolve("m1").toString(), to(moved));
    assertTrue(taken.contains("28 keys, 5 with a TTL"), taken);
    Path back = home.resolve("back");
    try (ProcessCluster cluster =
        ProcessCluster.prepare(LaunchCommand.member(), 1, home.resolve("conclave"))) {
      cluster.form("--restore-from", moved.toString());
      MemberProcess member = cluster.member(1);
      Keys.of(member).set("new", "1");
      String endpoint = member.clientUrl().toString();
      String compared =
          Etcdctl.expect(0, "--timeout=60s", "--total-timeout=60s", "compare", endpoint, endpoint);
      assertTrue(compared.startsWith("the same: "), compared);
      member.terminate();
      String data = member.dataDirectory().toString();
      String written =
          Etcdctl.expect(0, "backup", "--for-etcd", "2.3", "--data-dir", data, to(back));
      assertTrue(written.contains("etcd --name infra1 --data-dir " + back), written);
    }
    try (var again =
        ConclaveCluster.builder().withAdditionalArgs("--restore-from=" + back).start()) {
      assertEquals(Optional.of("1"), Keys.of(again.member(0)).quorumGet("new"));
    }
  }

  @Test
  void aBackupLeavesV3DataOutOnlyOnRequest() throws Exception {
    unpack(V3_SAMPLES);
    Path moved = home.resolve("moved");
    String etcd = "--data-dir=" + home.resolve("auth");
    String whole = Etcdctl.expect(0, "backup", etcd, to(home.resolve("whole")));
    assertTrue(
        whole.contains("authentication on. A new cluster continues from this revision"), whole);
    String file =
        Etcdctl.expect(
            0, "backup", "--data-dir=" + home.resolve("snapshot.db"), to(home.resolve("saved")));
    assertTrue(file.contains("62 keys at revision 63"), file);
    String taken = Etcdctl.expect(0, "backup", "--drop-v3-data", etcd, to(moved));
    assertTrue(taken.contains("every client may read and write"), taken);
    String misplaced =
        Etcdctl.expect(1, "backup", "--drop-v3-data", home.resolve("file").toString());
    assertTrue(misplaced.contains("applies only to the --data-dir of an etcd"), misplaced);
  }

  private static String to(Path directory) {
    return "--backup-dir=" + directory;
  }

  private void unpack(Path archive) throws IOException {
    try (var in = new ZipInputStream(Files.newInputStream(archive))) {
      for (ZipEntry entry = in.getNextEntry(); entry != null; entry = in.getNextEntry()) {
        Path file = home.resolve(entry.getName());
        Files.createDirectories(file.getParent());
        Files.copy(in, file);
      }
    }
  }
}
