package io.conclave.ctl.archive.store;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.bouncycastle.openpgp.PGPEncryptedData;
import org.bouncycastle.openpgp.PGPEncryptedDataList;
import org.bouncycastle.openpgp.PGPException;
import org.bouncycastle.openpgp.PGPKeyPair;
import org.bouncycastle.openpgp.PGPLiteralData;
import org.bouncycastle.openpgp.PGPPublicKeyEncryptedData;
import org.bouncycastle.openpgp.PGPSecretKey;
import org.bouncycastle.openpgp.api.OpenPGPKey;
import org.bouncycastle.openpgp.bc.BcPGPObjectFactory;
import org.bouncycastle.openpgp.operator.bc.BcPBESecretKeyDecryptorBuilder;
import org.bouncycastle.openpgp.operator.bc.BcPGPDigestCalculatorProvider;
import org.bouncycastle.openpgp.operator.bc.BcPublicKeyDataDecryptorFactory;

/** Reads OpenPGP messages and checks their integrity. Expired and revoked keys still decrypt. */
final class Decryptor {
  private final Map<Long, PGPKeyPair> keys = new HashMap<>();

  /** The keys that a passphrase did not unlock. They matter only if a file needs them. */
  private final Set<Long> locked = new HashSet<>();

  /** A step of the parser, which throws many kinds of exceptions for a malformed message. */
  private interface Step<T> {
    T run() throws IOException, PGPException;
  }

  Decryptor(List<Path> keyFiles, List<Path> passphraseFiles) throws IOException {
    List<char[]> passphrases = new ArrayList<>();
    for (Path file : passphraseFiles) {
      passphrases.addAll(KeyFiles.passphrases(file));
    }
    passphrases.add(new char[0]);
    for (Path file : keyFiles) {
      var secrets =
          KeyFiles.keys(file).stream()
              .filter(OpenPGPKey.class::isInstance)
              .map(OpenPGPKey.class::cast)
              .toList();
      if (secrets.isEmpty()) {
        throw new IOException(
            file
                + " has only public keys: give --decrypt-with the output of gpg"
                + " --export-secret-keys");
      }
      secrets.forEach(
          secret -> secret.getPGPSecretKeyRing().forEach(key -> unlock(key, passphrases)));
    }
  }

  private void unlock(PGPSecretKey key, List<char[]> passphrases) {
    if (key.isPrivateKeyEmpty() || !key.getPublicKey().isEncryptionKey()) {
      return;
    }
    var protection = new BcPBESecretKeyDecryptorBuilder(new BcPGPDigestCalculatorProvider());
    for (char[] passphrase : passphrases) {
      try {
        keys.put(key.getKeyID(), key.extractKeyPair(protection.build(passphrase)));
        return;
      } catch (PGPException wrongPassphrase) {
        locked.add(key.getKeyID());
      }
    }
  }

  /**
   * Returns the clear text. An alteration may show only after all of it has been written.
   *
   * @param source the file's name in messages
   */
  Content decrypt(String source, Path file) {
    return out -> {
      try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
        var message = choose(source, parse(source, () -> next(in, PGPEncryptedDataList.class)));
        InputStream clear = parse(source, () -> open(message));
        byte[] buffer = new byte[1 << 16];
        int count;
        while ((count = parse(source, () -> clear.read(buffer))) >= 0) {
          out.write(buffer, 0, count);
        }
        if (!parse(source, () -> message.verify() && in.read() < 0)) {
          throw new AlteredFile(source);
        }
      }
    };
  }

  private PGPPublicKeyEncryptedData choose(String source, PGPEncryptedDataList recipients)
      throws IOException {
    List<Long> ids = new ArrayList<>();
    for (PGPEncryptedData recipient : recipients) {
      if (recipient instanceof PGPPublicKeyEncryptedData message) {
        long id = message.getKeyIdentifier().getKeyId();
        if (keys.containsKey(id)) {
          return message;
        }
        ids.add(id);
      }
    }
    String needed = String.join(" or ", ids.stream().map(KeyFiles::id).toList());
    String problem =
        ids.stream().anyMatch(locked::contains)
            ? "its passphrase is missing or wrong: check --passphrase-file"
            : "--decrypt-with names the wrong key";
    throw new MissingKey(
        "cannot decrypt %s: it needs the secret key %s, but %s".formatted(source, needed, problem));
  }

  private InputStream open(PGPPublicKeyEncryptedData message) throws IOException, PGPException {
    var key = new BcPublicKeyDataDecryptorFactory(keys.get(message.getKeyIdentifier().getKeyId()));
    return next(message.getDataStream(key), PGPLiteralData.class).getInputStream();
  }

  private static <T> T next(InputStream in, Class<T> type) throws IOException {
    return type.cast(Objects.requireNonNull(new BcPGPObjectFactory(in).nextObject()));
  }

  private static <T> T parse(String source, Step<T> step) throws AlteredFile {
    try {
      return step.run();
    } catch (IOException | PGPException | RuntimeException malformed) {
      var altered = new AlteredFile(source);
      altered.addSuppressed(malformed);
      throw altered;
    }
  }
}
