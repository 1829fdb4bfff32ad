package io.conclave.ctl.operator;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.Conclavectl;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.etcd.Samples;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BackupsTest {
  @TempDir private Path home;

  private String failure(int status, String... words) {
    var err = new ByteArrayOutputStream();
    var out = new PrintStream(OutputStream.nullOutputStream());
    var console = new Console(InputStream.nullInputStream(), out, new PrintStream(err), Map.of());
    assertEquals(status, Conclavectl.run(List.of(words), console));
    return err.toString();
  }

  @Test
  void whatStandsBesideADirectoryForEtcdStays() throws Exception {
    Path other = Files.writeString(home.resolve("keys.backup"), "the only copy");
    String target = home.resolve("keys").toString();
    String silent = "http://127.0.0.1:1";
    failure(
        Failure.NO_CONNECTION,
        "--endpoints",
        silent,
        "backup",
        "--for-etcd",
        "2.3",
        "--backup-dir",
        target);
    assertEquals("the only copy", Files.readString(other));
    assertEquals(1, home.toFile().list().length);
  }

  @Test
  void etcdCannotStartEmptyOnABackup() throws Exception {
    Samples.unpackV3(home);
    Path copy = home.resolve("copy");
    failure(0, "backup", "--data-dir=" + home.resolve("snapshot.db"), "--backup-dir=" + copy);
    assertTrue(Files.isRegularFile(copy.resolve("member/snap")));
  }

  /** The directory looks like that of an etcd whose log is in a separate {@code --wal-dir}. */
  @Test
  void aFileThatIsMissingIsNamedWithTheReason() throws Exception {
    Path data = home.resolve("etcd");
    Files.createDirectories(data.resolve("member/snap"));
    String copy = home.resolve("copy").toString();
    assertEquals(
        "no backup: "
            + data.resolve("member/wal")
            + " does not exist: if etcd ran with --wal-dir, give the same directory\n",
        failure(Failure.REFUSED, "backup", "--data-dir", data.toString(), "--backup-dir", copy));
  }
}
