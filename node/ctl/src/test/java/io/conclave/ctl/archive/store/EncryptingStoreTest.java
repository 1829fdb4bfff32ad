package io.conclave.ctl.archive.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Uses keys that gpg made, and lets gpg read the files. */
@Tag("slow")
@Needs({Program.GPG, Program.GPG_AGENT})
final class EncryptingStoreTest {
  @TempDir private static Path keys;
  @TempDir private Path scratch;

  @BeforeAll
  static void makeKeys() throws Exception {
    withGpg(
        """
        echo s2k-count 65536 >gpg-agent.conf
        echo 'zwölf Äpfel' >passphrase
        $gpg --passphrase '' --quick-gen-key rsa rsa2048 encr never
        $gpg --passphrase-file passphrase --quick-gen-key curve future-default
        $gpg --passphrase '' --quick-gen-key signer ed25519
        $gpg --passphrase '' --faked-system-time '1577836800!' --quick-gen-key expired future-default default 1d
        for name in rsa curve signer expired; do $gpg --armor --export $name >$name.pub; done
        cat rsa.pub curve.pub >both.pub
        echo another >other-passphrase
        $gpg --export curve >binary.pub
        $gpg --export-secret-keys rsa >rsa.key
        $gpg --armor --passphrase-file passphrase --export-secret-subkeys curve >curve.key
        """);
  }

  private static void withGpg(String commands) throws Exception {
    Files.writeString(keys.resolve("script"), "trap 'gpgconf --kill gpg-agent' EXIT\n" + commands);
    Path log = keys.resolve("log");
    var shell =
        new ProcessBuilder("sh", "-e", "script")
            .directory(keys.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    shell.environment().put("GNUPGHOME", keys.toString());
    shell.environment().put("gpg", "gpg --batch --yes --pinentry-mode loopback");
    assertEquals(0, shell.start().waitFor(), Files.readString(log));
  }

  private ObjectStore open(String... flags) throws IOException {
    return Stores.open(
        scratch.resolve("copy").toString(),
        Map.of(),
        Stream.of(flags).map(flag -> flag.replace("=", "=" + keys + "/")).toArray(String[]::new));
  }

  @Test
  void aPlainDirectoryIsAStore() throws Exception {
    Stores.assertContract(open(), scratch, 200_000);
  }

  @Test
  void anEncryptedDirectoryIsAStore() throws Exception {
    Stores.assertContract(
        open("--encrypt-to=binary.pub", "--decrypt-with=curve.key", "--passphrase-file=passphrase"),
        scratch,
        200_000);
  }

  @Test
  void eachRecipientAndGpgDecrypt() throws Exception {
    Path content = Stores.randomFile(scratch, 200_000);
    open("--encrypt-to=both.pub").put("both", content);
    Stores.assertHolds(open("--decrypt-with=rsa.key"), "both", content);
    Stores.assertHolds(
        open("--decrypt-with=curve.key", "--passphrase-file=passphrase"), "both", content);
    for (String key : List.of("rsa", "curve")) {
      open("--encrypt-to=" + key + ".pub").put(key, content);
      withGpg(
          "$gpg --passphrase-file passphrase -o clear -d '%s/copy/%s.gpg'".formatted(scratch, key));
      assertEquals(-1, Files.mismatch(content, keys.resolve("clear")));
    }
  }

  @Test
  void unsuitableKeysAreExplained() throws Exception {
    open("--encrypt-to=curve.pub").put("a", Stores.randomFile(scratch, 10));
    Path out = scratch.resolve("out");
    Stores.assertFails("is encrypted", () -> open().get("a", out));
    Stores.assertFails("wrong key", () -> open("--decrypt-with=rsa.key").get("a", out));
    Stores.assertFails("--passphrase-file", () -> open("--decrypt-with=curve.key").get("a", out));
    Stores.assertFails("only public keys", () -> open("--decrypt-with=rsa.pub"));
    Stores.assertFails("must not hold", () -> open("--encrypt-to=rsa.key"));
    Stores.assertFails("only for signing", () -> open("--encrypt-to=signer.pub"));
    Stores.assertFails("is expired", () -> open("--encrypt-to=expired.pub"));
    Stores.assertFails("no OpenPGP key", () -> open("--encrypt-to=passphrase"));
    Stores.assertFails("not a readable file", () -> open("--encrypt-to=ops@example.org"));
  }

  @Test
  void anAlteredFileLeavesNoClearText() throws Exception {
    ObjectStore store = open("--encrypt-to=rsa.pub", "--decrypt-with=rsa.key");
    store.put("a", Stores.randomFile(scratch, 100_000));
    Path file = scratch.resolve("copy/a.gpg");
    byte[] intact = Files.readAllBytes(file);
    Path out = scratch.resolve("out");
    List<byte[]> variants = new ArrayList<>();
    variants.add(Arrays.copyOf(intact, intact.length + 1));
    for (int position : List.of(0, 100, 280, 50_000, intact.length - 1)) {
      byte[] flipped = intact.clone();
      flipped[position] ^= 1;
      variants.add(flipped);
      variants.add(Arrays.copyOf(intact, position));
    }
    for (byte[] altered : variants) {
      Files.write(file, altered);
      assertThrows(AlteredFile.class, () -> store.get("a", out));
      assertFalse(Files.exists(out));
    }
  }

  @Test
  void encryptionCanBeTurnedOnButNotForgotten() throws Exception {
    Path content = Stores.randomFile(scratch, 10);
    open().put("a", content);
    String segment = "0001-000000000002-000000000003.changes";
    open("--encrypt-to=rsa.pub").put(segment, content);
    Stores.assertFails("add --encrypt-to", () -> open().put("c", content));
    Stores.assertHolds(open("--decrypt-with=rsa.key"), "a", content);
    assertEquals(List.of(segment, "a"), Stores.names(open(), ""));
    open().delete(List.of(segment, "a"));
    assertEquals(List.of(), Stores.names(open(), ""));
  }

  @Test
  void eachPassphraseIsTriedAndAMissingKeyCostsOneFile() throws Exception {
    Path content = Stores.randomFile(scratch, 10);
    open("--encrypt-to=rsa.pub").put("old", content);
    open("--encrypt-to=curve.pub").put("new", content);
    ObjectStore store =
        open(
            "--decrypt-with=curve.key",
            "--passphrase-file=other-passphrase",
            "--passphrase-file=passphrase");
    assertThrows(MissingKey.class, () -> store.get("old", scratch.resolve("out")));
    Stores.assertHolds(store, "new", content);
  }

  @Test
  void recipientsAreDescribedAlsoAfterTheirExpiry() throws Exception {
    assertEquals(describe("both.pub"), describe("binary.pub", "rsa.pub", "curve.pub"));
    assertEquals(Optional.empty(), describe("rsa.pub").expiry());
    Recipients all = describe("both.pub", "expired.pub");
    assertEquals(3, all.fingerprints().size());
    assertEquals(Optional.of(Instant.parse("2020-01-02T00:00:00Z")), all.expiry());
  }

  private static Recipients describe(String... files) throws IOException {
    return Encryptor.describe(Stream.of(files).map(keys::resolve).toList());
  }
}
