package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.http.MemberUrl;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.log.CapturedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The command line of etcd 0.1 (spec v1 §13). */
final class Etcd01FlagsTest {
  private final CapturedLog log = new CapturedLog();

  private FlagValues values(String line) throws StartRefused {
    Request request = CommandLine.read(List.of(line.split(" ")), Map.of(), log.log());
    return assertInstanceOf(Request.Start.class, request).values();
  }

  private NodeSettings settings(String line) throws StartRefused {
    return NodeSettings.from(values(line), log.log());
  }

  @Test
  void aMachineOfTheTutorialJoins() throws StartRefused {
    String line = "-c 4002 -s 7002 -C 127.0.0.1:7001 -d nod/node2";
    NodeSettings settings = settings(line);
    assertEquals("0.0.0.0:7002", settings.name());
    assertEquals(Path.of("nod/node2"), settings.dataDirectory());
    assertEquals("http://0.0.0.0:4002", MemberUrl.join(settings.listenClientUrls()));
    assertEquals("http://127.0.0.1:4002", MemberUrl.join(settings.advertiseClientUrls()));
    assertEquals("http://0.0.0.0:7002", MemberUrl.join(settings.listenPeerUrls()));
    assertEquals("http://127.0.0.1:7002", MemberUrl.join(settings.advertisePeerUrls()));
    assertEquals("http://127.0.0.1:7001", MemberUrl.join(values(line).clusterToJoin()));
    assertFalse(values(line).startsAnew());
  }

  @Test
  void withoutADirectoryItIsTheOneOfToday() throws StartRefused {
    assertEquals(settings("--debug").dataDirectory(), settings("-i -v").dataDirectory());
    Map<String, String> elsewhere = Map.of("ETCD_DATA_DIR", "elsewhere");
    Request request = CommandLine.read(List.of("-i"), elsewhere, log.log());
    FlagValues values = assertInstanceOf(Request.Start.class, request).values();
    assertEquals("elsewhere", values.text(Flag.DATA_DIR));
    assertTrue(values("-i").startsAnew());
    assertTrue(values("-f").startsAnew());
  }

  @Test
  void theHostIsToldToOthers() throws StartRefused {
    NodeSettings settings = settings("-h 10.0.0.1 -c 4001");
    assertEquals("10.0.0.1:7001", settings.name());
    assertEquals("http://10.0.0.1:4001", MemberUrl.join(settings.advertiseClientUrls()));
    assertEquals(
        "http://127.0.0.1:4001", MemberUrl.join(settings("-h :: -i").advertiseClientUrls()));
    NodeSettings released = settings("-c 10.0.0.2:4001 -s 10.0.0.2:7001 -n two -cl 0.0.0.0");
    assertEquals("two", released.name());
    assertEquals("http://0.0.0.0:4001", MemberUrl.join(released.listenClientUrls()));
    assertEquals("http://10.0.0.2:7001", MemberUrl.join(released.advertisePeerUrls()));
  }

  /**
   * Otherwise the old cluster's machines would mistake the restarted node, with its empty log, for
   * a member.
   */
  @Test
  void whoBeginsAnewFoundsAnotherCluster() throws StartRefused {
    assertNotEquals(settings("-i").clusterToken(), settings("-i").clusterToken());
  }

  @Test
  void certificatesAreWholeOrNotThere() {
    for (String part : List.of("-clientCAFile x", "-clientCert x", "-serverKey x -i")) {
      assertThrows(StartRefused.class, () -> values("-d x " + part), part);
    }
  }

  @Test
  void certificatesMakeUrlsSecure() throws StartRefused {
    FlagValues values = values("-clientCert c.crt -clientKey c.key -clientCAFile ca.crt -i");
    assertEquals("https://127.0.0.1:4001", values.text(Flag.ADVERTISE_CLIENT_URLS));
    assertEquals("http://127.0.0.1:7001", values.text(Flag.INITIAL_ADVERTISE_PEER_URLS));
    assertEquals("c.crt", values.text(Flag.CERT_FILE));
    assertEquals("ca.crt", values.text(Flag.CA_FILE));
  }

  @Test
  void aFileMayNameTheCluster(@TempDir Path home) throws IOException, StartRefused {
    Path file = Files.writeString(home.resolve("machines"), "10.0.0.1:7001,\n10.0.0.2:7001\n");
    assertEquals(2, values("-CF " + file).clusterToJoin().size());
    assertThrows(StartRefused.class, () -> values("-CF " + home.resolve("none")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"-v", "-snapshot", "--name c", "--debug -v", "--name -c", "--cors *"})
  void whatBothHaveIsReadAsToday(String line) throws StartRefused {
    assertFalse(Etcd01Flags.isEtcd01CommandLine(List.of(line.split(" "))));
  }

  @Test
  void aloneHIsTheHelp() throws StartRefused {
    Request request = CommandLine.read(List.of("-h"), Map.of(), log.log());
    assertInstanceOf(Request.Print.class, request);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "-c 4001 --name x   | -c is a flag of etcd 0.1 and --name one of etcd 2",
        "--debug=true -i    | -i is a flag of etcd 0.1 and --debug one of etcd 2",
        "-c 4001 -nosuch    | flag provided but not defined: -nosuch",
        "-c 4001 x          | 'x' is not a flag",
        "-c                 | flag needs an argument: -c",
        "-c port            | invalid value \"http://0.0.0.0:port\"",
        "-i=maybe           | invalid boolean value \"maybe\" for -i",
        "-C localhost -i    | -C should name machines as host:port",
        "-i -m few          | invalid value \"few\" for what is --watch-history today"
      })
  void whatCannotBeReadIsRefusedInOneSentence(String line, String problem) {
    StartRefused refused = assertThrows(StartRefused.class, () -> values(line));
    assertTrue(refused.getMessage().contains(problem), refused.getMessage());
  }
}
