package io.conclave.ctl.archive.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.conclave.secret.SecretFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.bouncycastle.openpgp.api.OpenPGPCertificate;
import org.bouncycastle.openpgp.api.OpenPGPKeyReader;

/** Reads OpenPGP keys and passphrases from files. */
final class KeyFiles {
  private static final int MAX_BYTES = 4 << 20;
  private static final Pattern ARMOR = Pattern.compile("-----BEGIN PGP ");

  private KeyFiles() {}

  /** Returns the keys of a binary export, or of one or more armored exports. */
  static List<OpenPGPCertificate> keys(Path file) throws IOException {
    byte[] bytes = read(file).stored().unsafeArray();
    var starts =
        ARMOR.matcher(new String(bytes, ISO_8859_1)).results().map(match -> match.start()).toList();
    String problem =
        file + " has no OpenPGP key: write it with gpg --export or gpg --export-secret-keys";
    List<OpenPGPCertificate> keys = new ArrayList<>();
    int end = bytes.length;
    try {
      for (int start : starts.isEmpty() ? List.of(0) : starts.reversed()) {
        keys.addAll(
            new OpenPGPKeyReader().parseKeysOrCertificates(Arrays.copyOfRange(bytes, start, end)));
        end = start;
      }
    } catch (IOException | RuntimeException malformed) {
      throw new IOException(problem, malformed);
    }
    if (keys.isEmpty()) {
      throw new IOException(problem);
    }
    return keys;
  }

  /** Returns the first line as an editor shows it, and as gpg reads it if that differs. */
  static List<char[]> passphrases(Path file) throws IOException {
    SecretFile secret = read(file);
    return Stream.of(secret.text(), secret.stored())
        .map(content -> content.utf8().lines().findFirst().orElse(""))
        .distinct()
        .map(String::toCharArray)
        .toList();
  }

  /** Formats the id of a key as gpg does. */
  static String id(long keyId) {
    return "%016X".formatted(keyId);
  }

  private static SecretFile read(Path file) throws IOException {
    return SecretFile.read(
        file, MAX_BYTES, file + " has over 4 MiB: export only the keys of the archive");
  }
}
