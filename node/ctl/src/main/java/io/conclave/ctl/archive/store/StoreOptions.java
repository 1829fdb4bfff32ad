package io.conclave.ctl.archive.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The flags with which a command reaches the copy of an archive. */
public sealed class StoreOptions {
  private static final Pattern URL = Pattern.compile("(?i)s3:|[a-z][a-z0-9+]*://");

  /** As for rsync and rclone, a colon before the first slash ends the name of another machine. */
  private static final Pattern REMOTE = Pattern.compile("[^/]*:|[^/]+@|\\\\\\\\");

  @Mixin final S3Options s3 = new S3Options();

  @Option(
      names = {"--decrypt-with", "--decrypt-key"},
      paramLabel = "FILE",
      description = "read an encrypted copy with the OpenPGP secret keys in this file (repeatable)")
  List<Path> secretKeys = new ArrayList<>();

  @Option(
      names = "--passphrase-file",
      paramLabel = "FILE",
      description = "a file whose first line is the passphrase of a secret key (repeatable)")
  List<Path> passphraseFiles = new ArrayList<>();

  private Consumer<String> progress = line -> {};

  /** Adds the flag of the command that uploads. Other commands write clear text, and refuse it. */
  public static final class ForUpload extends StoreOptions {
    @Option(
        names = "--encrypt-to",
        paramLabel = "FILE",
        description = "encrypt the copy to the OpenPGP public keys in this file (repeatable)")
    List<Path> publicKeys = new ArrayList<>();

    /** Returns whether the user asked for encryption. */
    public boolean encrypts() {
      return !publicKeys.isEmpty();
    }

    /** Reads the public keys anew, and accepts expired ones. A plain copy has no recipients. */
    public Optional<Recipients> recipients() throws IOException {
      return encrypts() ? Optional.of(Encryptor.describe(publicKeys)) : Optional.empty();
    }

    @Override
    List<Path> publicKeys() {
      return publicKeys;
    }
  }

  /** Returns whether the location is a URL, and therefore no directory. */
  public static boolean isUrl(String location) {
    return URL.matcher(location).lookingAt();
  }

  /** Refuses a target that is neither a bucket, an existing directory, nor clearly a local path. */
  public static void checkTarget(String location) throws IOException {
    requireNamed(location);
    boolean exists = !isUrl(location) && Files.isDirectory(Path.of(location));
    if (!exists
        && REMOTE.matcher(location).lookingAt()
        && !S3Options.LOCATION.matcher(location).matches()) {
      throw new IOException(
          "the target looks remote, but is not s3://BUCKET/PREFIX: name a bucket and its"
              + " --s3-endpoint, or a mounted directory; for a local directory of this name, put ./"
              + " in front");
    }
  }

  private static void requireNamed(String location) throws IOException {
    if (location.isBlank()) {
      throw new IOException("the location is empty: name a directory or s3://BUCKET/PREFIX");
    }
  }

  /** Lets the stores that are opened from now on describe long transfers, a line at a time. */
  public void reportProgressTo(Consumer<String> log) {
    progress = log;
  }

  /** Returns whether the location is a directory whose files can be read without a store. */
  public static boolean isPlainDirectory(String location) throws IOException {
    if (isUrl(location) || !Files.isDirectory(Path.of(location))) {
      return false;
    }
    try (var encrypted =
        Files.newDirectoryStream(
            Path.of(location),
            file -> EncryptingStore.isEncryptedArchiveFile(file.getFileName().toString()))) {
      return !encrypted.iterator().hasNext();
    }
  }

  // No signature may name Encryptor. picocli's reflection would put it into the AOT cache, and
  // every command would then begin with a check of Bouncy Castle's signed jar.
  List<Path> publicKeys() {
    return List.of();
  }

  /** Opens a store without contacting it. */
  public ObjectStore open(String location) throws IOException {
    return open(location, System.getenv());
  }

  ObjectStore open(String location, Map<String, String> variables) throws IOException {
    requireNamed(location);
    Encryptor encryptor = publicKeys().isEmpty() ? null : new Encryptor(publicKeys());
    Decryptor decryptor = secretKeys.isEmpty() ? null : new Decryptor(secretKeys, passphraseFiles);
    StreamingStore files =
        isUrl(location)
            ? S3Store.open(location, s3, variables, progress)
            : new DirectoryStore(Path.of(location));
    return new EncryptingStore(files, encryptor, decryptor);
  }
}
