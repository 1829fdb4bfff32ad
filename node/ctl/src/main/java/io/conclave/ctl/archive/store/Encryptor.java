package io.conclave.ctl.archive.store;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import org.bouncycastle.bcpg.SymmetricKeyAlgorithmTags;
import org.bouncycastle.openpgp.PGPEncryptedDataGenerator;
import org.bouncycastle.openpgp.PGPException;
import org.bouncycastle.openpgp.PGPLiteralData;
import org.bouncycastle.openpgp.PGPLiteralDataGenerator;
import org.bouncycastle.openpgp.PGPPublicKey;
import org.bouncycastle.openpgp.api.OpenPGPCertificate;
import org.bouncycastle.openpgp.api.OpenPGPKey;
import org.bouncycastle.openpgp.operator.bc.BcPublicKeyKeyEncryptionMethodGenerator;
import org.bouncycastle.openpgp.operator.jcajce.JcePGPDataEncryptorBuilder;

/**
 * Writes OpenPGP messages with AES-256 and the integrity protection of RFC 4880. The newer AEAD
 * packets are not used, because GnuPG and RFC 9580 define different ones.
 */
final class Encryptor {
  private static final int PACKET_BYTES = 1 << 16;

  private final List<PGPPublicKey> recipients = new ArrayList<>();

  Encryptor(List<Path> keyFiles) throws IOException {
    for (Path file : keyFiles) {
      for (OpenPGPCertificate certificate : KeyFiles.keys(file)) {
        if (certificate instanceof OpenPGPKey) {
          throw new IOException(
              file
                  + " has a secret key, which the archiver must not hold: give --encrypt-to the"
                  + " output of gpg --export");
        }
        var usable = certificate.getEncryptionKeys();
        if (usable.isEmpty()) {
          throw new IOException(
              "the key %s in %s is expired, revoked, too weak or only for signing: renew it, or add a subkey with gpg --quick-add-key"
                  .formatted(KeyFiles.id(certificate.getKeyIdentifier().getKeyId()), file));
        }
        usable.forEach(key -> recipients.add(key.getPGPPublicKey()));
      }
    }
  }

  /** Describes the keys in these files, also if they have expired. */
  static Recipients describe(List<Path> keyFiles) throws IOException {
    var fingerprints = new TreeSet<String>();
    Instant earliest = Instant.MAX;
    for (Path file : keyFiles) {
      for (OpenPGPCertificate certificate : KeyFiles.keys(file)) {
        var usable = certificate.getEncryptionKeys();
        if (usable.isEmpty()) {
          usable = certificate.getEncryptionKeys(certificate.getLastModificationDate());
        }
        var keys = usable.stream().map(key -> key.getPGPPublicKey()).toList();
        keys.forEach(key ->
            fingerprints.add(HexFormat.of().withUpperCase().formatHex(key.getFingerprint())));
        Instant ofLastKey =
            keys.stream().map(Encryptor::expiry).max(Instant::compareTo).orElse(Instant.MAX);
        Instant ofPrimaryKey = expiry(certificate.getPrimaryKey().getPGPPublicKey());
        earliest = Collections.min(List.of(earliest, ofLastKey, ofPrimaryKey));
      }
    }
    return new Recipients(
        List.copyOf(fingerprints), Optional.of(earliest).filter(Instant.MAX::isAfter));
  }

  private static Instant expiry(PGPPublicKey key) {
    long seconds = key.getValidSeconds();
    return seconds == 0 ? Instant.MAX : key.getCreationTime().toInstant().plusSeconds(seconds);
  }

  Content encrypt(String name, Path file) {
    return out -> {
      var message =
          new PGPEncryptedDataGenerator(
              new JcePGPDataEncryptorBuilder(SymmetricKeyAlgorithmTags.AES_256)
                  .setWithIntegrityPacket(true));
      recipients.forEach(
          key -> message.addMethod(new BcPublicKeyKeyEncryptionMethodGenerator(key)));
      try {
        OutputStream encrypted = message.open(out, new byte[PACKET_BYTES]);
        OutputStream literal =
            new PGPLiteralDataGenerator()
                .open(
                    encrypted,
                    PGPLiteralData.BINARY,
                    name,
                    PGPLiteralData.NOW,
                    new byte[PACKET_BYTES]);
        Files.copy(file, literal);
        // Closing writes the end of the message, which must not happen after a failure.
        literal.close();
        encrypted.close();
      } catch (PGPException failure) {
        throw new IOException("cannot encrypt " + file + ": " + failure.getMessage(), failure);
      }
    };
  }
}
