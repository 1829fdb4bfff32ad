package io.conclave.ctl.archive.store;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import org.bouncycastle.openpgp.api.OpenPGPCertificate;
import org.bouncycastle.openpgp.api.OpenPGPKeyReader;

/** Reads OpenPGP keys and passphrases from files. */
final class KeyFiles {
  private static final int MAX_BYTES = 4 << 20;
  private static final Pattern ARMOR = Pattern.compile("-----BEGIN PGP ");

  private KeyFiles() {}

  /** Returns the keys of a binary export, or of one or more armored exports. */
  static List<OpenPGPCertificate> keys(Path file) throws IOException {
    byte[] bytes = read(file);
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

  static char[] passphrase(Path file) throws IOException {
    return new String(read(file), UTF_8).lines().findFirst().orElse("").toCharArray();
  }

  /** Formats the id of a key as gpg does. */
  static String id(long keyId) {
    return "%016X".formatted(keyId);
  }

  private static byte[] read(Path file) throws IOException {
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw new IOException(
          file + " is not a readable file; keys and passphrases are given as files");
    }
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw new IOException(file + " has over 4 MiB: export only the keys of the archive");
      }
      return bytes;
    }
  }
}
