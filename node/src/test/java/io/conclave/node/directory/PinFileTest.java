package io.conclave.node.directory;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.member.peer.Boot;
import io.conclave.member.peer.Incarnation;
import io.conclave.member.peer.Lineage;
import io.conclave.member.peer.Pins;
import io.conclave.member.peer.Pins.Known;
import io.conclave.member.peer.Pins.Pin;
import io.conclave.member.recovery.Ancestry;
import io.conclave.member.recovery.Conflict;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import io.conclave.node.log.StartupLog;
import io.conclave.raft.core.MemberId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class PinFileTest {
  private static final Pins PINS =
      new Pins(
          new TreeMap<>(
              Map.of(
                  new MemberId(7),
                  new Pin(
                      new Incarnation(1, 2), new Boot(3, 4), new Known(5, 6), new Known(7, 8)))));

  @TempDir private Path root;
  private DataDirectory directory;
  private PinFile pins;

  @BeforeEach
  void open() throws Exception {
    StartupLog log = new CapturedLog().log();
    List<String> flags = List.of("--data-dir", root.toString());
    var start = (Request.Start) CommandLine.read(flags, Map.of(), log);
    directory = DataDirectory.open(NodeSettings.from(start.values(), log));
    pins = new PinFile(directory);
  }

  @AfterEach
  void close() throws Exception {
    directory.close();
  }

  @Test
  void whatWasSavedLastIsLoaded() throws Exception {
    assertEquals(Pins.NONE, pins.load());
    pins.save(PINS);
    assertEquals(PINS, pins.load());
    assertEquals(
        "rw-------",
        PosixFilePermissions.toString(
            Files.getPosixFilePermissions(directory.member().resolve("pins"))));
    pins.save(Pins.NONE);
    assertEquals(Pins.NONE, pins.load());
  }

  @Test
  void theLineageIsKeptBesideThePinsThatEarlierReleasesRead() throws Exception {
    Pins started =
        PINS.withLineage(new Lineage(List.of(new Lineage.Start(new Boot(1, 2), new Known(3, 4)))));
    pins.save(started);
    assertEquals(started, pins.load());
    assertEquals(
        "3172fb27010100000000000000020304", // as release 1.2.0 writes it
        hexOf("starts"));
    Files.writeString(directory.member().resolve("starts"), "damaged");
    assertEquals(PINS, pins.load());
  }

  @Test
  void theAncestryAndTheConflictsKeepTheBytesOfRelease140() throws Exception {
    var conflict = new Conflict(new MemberId(7), -3, "a:1", new Ancestry.Mark(4, -5, 300, 6), true);
    Pins all =
        PINS.withAncestry(
                List.of(new Ancestry.Span(4, -5, 1, 300), new Ancestry.Span(6, 7, 301, 301)))
            .withConflicts(List.of(conflict));
    pins.save(all);
    assertEquals("54ddc9e30204fffffffffffffffb01ac02060000000000000007ad02ad02", hexOf("ancestry"));
    assertEquals(
        "668d4505010000000000000007fffffffffffffffd03613a3104fffffffffffffffbac020601",
        hexOf("conflicts"));
    assertEquals(all, pins.load());
  }

  private String hexOf(String file) throws IOException {
    return HexFormat.of().formatHex(Files.readAllBytes(directory.member().resolve(file)));
  }

  @Test
  void damageIsRefusedWhateverByteIsHit() throws Exception {
    pins.save(PINS);
    Path file = directory.member().resolve("pins");
    byte[] whole = Files.readAllBytes(file);
    var random = new SplittableRandom(11);
    for (int at = 0; at < whole.length; at++) {
      byte[] damaged = whole.clone();
      damaged[at] ^= (byte) (1 << random.nextInt(8));
      Files.write(file, damaged);
      assertEquals(11, assertThrows(StartRefused.class, pins::load).exitCode());
      Files.write(file, Arrays.copyOf(whole, at));
      assertEquals(11, assertThrows(StartRefused.class, pins::load).exitCode());
    }
  }
}
