package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.V3Command;
import io.conclave.persistence.disk.DataFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code etcdutl defrag}. It changes nothing, so that runbooks with this step keep working. */
@Command(name = "defrag", description = "succeed without a change; Conclave never needs this")
public final class OfflineDefrag extends V3Command {
  @Option(names = "--data-dir", paramLabel = "DIR", description = "the member's data directory")
  String directory = "";

  @Override
  public void run() throws Failure {
    if (directory.isEmpty()) {
      throw Exit.ERROR.because("required flag(s) \"data-dir\" not set");
    }
    check(directory, console());
  }

  /** Fails unless {@code directory} is a data directory, so that a wrong path is noticed. */
  static void check(String directory, Console console) throws Failure {
    // Release 1.0.0 kept the data of a moved member in the second place.
    if (Stream.of(Path.of(directory), DataFile.NEST.in(Path.of(directory)))
        .noneMatch(home -> Files.isDirectory(DataFile.MEMBER.in(home)))) {
      throw Exit.ERROR.because(
          "Failed to defragment etcd data[%s] (it has no readable directory 'member')"
              .formatted(directory));
    }
    console
        .err()
        .println(directory + " is unchanged, because Conclave reclaims space while it runs.");
  }
}
