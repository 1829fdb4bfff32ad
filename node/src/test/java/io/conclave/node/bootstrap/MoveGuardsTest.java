package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.bootstrap.InPlaceMove.Founder;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.FlagValues;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the refusals of a start that would overlook etcd's data, or convert it in vain. */
final class MoveGuardsTest {
  @TempDir private Path volume;

  @ParameterizedTest
  @CsvSource({
    "member.etcd, data/member/snap/db, false, true",
    "member.etcd, member/snap/db, false, true",
    "member.etcd, old.etcd/member/wal/0-0.wal, false, true",
    "member.etcd, etcd/data/member/snap/db, true, true",
    "member.etcd, data/member/takeover, true, true",
    "., data/member/snap/db, false, true",
    "conclave, data/member/snap/db, true, true",
    "member.etcd, data/notes.txt, true, false",
    "member.etcd, data.old/member/snap/db, true, false",
    "conclave, etcd/member/snap/db, true, false",
    "a.etcd, b.etcd/member/snap/db, true, false",
    "conclave, data/member/snap/db, false, false"
  })
  void noEmptyClusterIsFoundedOnAVolumeOfEtcd(
      String directory, String file, boolean autoJoin, boolean isRefused) throws Exception {
    Files.createDirectories(volume.resolve(file).getParent());
    Files.createFile(volume.resolve(file));
    FlagValues values = values(directory, autoJoin, '1', "1");
    NodeSettings settings = NodeSettings.from(values, StartupLog.silent());
    assertOutcome(
        isRefused,
        "has data of etcd",
        () -> Bootstrap.begin(settings, values, StartupLog.silent()));
  }

  /** etcd's members have the addresses 1, 2 and 3. This one advertises the first declared one. */
  @ParameterizedTest
  @CsvSource({
    "1, 123, true, false",
    "1, 12345, true, false",
    "1, 1, true, true",
    "4, 456, true, true",
    "4, 456, false, true",
    "4, 423, false, false",
    "1, 456, false, false",
    "4, 1, false, false"
  })
  void aMoveNeedsAQuorumAtTheAddressesOfEtcd(
      char listening, String declared, boolean autoJoin, boolean isRefused) throws Exception {
    NodeSettings settings =
        NodeSettings.from(values("data", autoJoin, listening, declared), StartupLog.silent());
    List<Founder> stored =
        Stream.of('1', '2', '3')
            .map(one -> new Founder(MemberUrl.parseList(url(one)), false, one == '1'))
            .toList();
    assertOutcome(
        isRefused, url('3'), () -> MoveAddresses.check(stored, stored.getFirst(), settings));
  }

  private static void assertOutcome(boolean isRefused, String cause, Executable start) {
    if (isRefused) {
      String message = assertThrows(StartRefused.class, start).getMessage();
      assertTrue(message.contains(cause), message);
    } else {
      assertDoesNotThrow(start);
    }
  }

  private FlagValues values(String directory, boolean autoJoin, char listening, String declared)
      throws StartRefused {
    String cluster =
        declared
            .chars()
            .mapToObj(one -> "m%c=%s".formatted(one, url((char) one)))
            .collect(Collectors.joining(","));
    List<String> flags =
        List.of(
            "--name=m" + declared.charAt(0),
            "--data-dir=" + volume.resolve(directory),
            "--auto-join=" + autoJoin,
            "--listen-peer-urls=" + url(listening),
            "--initial-advertise-peer-urls=" + url(declared.charAt(0)),
            "--initial-cluster=" + cluster);
    var request = CommandLine.read(flags, Map.of(), StartupLog.silent());
    return ((CommandLine.Request.Start) request).values();
  }

  private static String url(char address) {
    return "http://127.0.0." + address + ":27090";
  }
}
