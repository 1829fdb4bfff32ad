package io.conclave.ctl.archive.store;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and decrypts the files of another store, as far as it has keys. An encrypted file has
 * the suffix {@code .gpg}, which callers do not see. Listing and deleting need no key. A store
 * holds both kinds of files for a while after encryption was turned on.
 */
final class EncryptingStore implements ObjectStore {
  private static final String SUFFIX = ".gpg";

  private final StreamingStore files;
  private final @Nullable Encryptor encryptor;
  private final @Nullable Decryptor decryptor;

  /** The suffixes that were seen in the store. That of a plain file is empty. */
  private final Set<String> suffixes = ConcurrentHashMap.newKeySet();

  private volatile boolean listed;
  private volatile boolean hasEncryptedArchive;

  EncryptingStore(
      StreamingStore files, @Nullable Encryptor encryptor, @Nullable Decryptor decryptor) {
    this.files = files;
    this.encryptor = encryptor;
    this.decryptor = decryptor;
  }

  /** Whether a stored name is that of an encrypted file of an archive. */
  static boolean isEncryptedArchiveFile(String name) {
    return name.endsWith(SUFFIX)
        && ArchiveNames.matches(name.substring(0, name.length() - SUFFIX.length()));
  }

  @Override
  public String location() {
    return files.location();
  }

  @Override
  public void list(String prefix, Consumer<Item> visitor) throws IOException {
    files.list(
        prefix,
        item -> {
          String suffix = item.name().endsWith(SUFFIX) ? SUFFIX : "";
          suffixes.add(suffix);
          if (isEncryptedArchiveFile(item.name())) {
            hasEncryptedArchive = true;
          }
          String name = item.name().substring(0, item.name().length() - suffix.length());
          visitor.accept(new Item(name, item.storedBytes(), item.storedAt()));
        });
    if (prefix.isEmpty()) {
      listed = true;
    }
  }

  private Set<String> suffixesInUse() throws IOException {
    if (!listed) {
      list("", item -> {});
    }
    return suffixes;
  }

  @Override
  public void put(String name, Path content) throws IOException {
    if (encryptor != null) {
      suffixes.add(SUFFIX);
      files.write(name + SUFFIX, encryptor.encrypt(name, content));
    } else if (suffixesInUse().contains(SUFFIX) && hasEncryptedArchive && Files.size(content) > 0) {
      // Empty files reveal nothing, and a pruning writes them without a key.
      throw new IOException(
          location()
              + " is encrypted, so nothing is copied there in clear text: add --encrypt-to, or"
              + " choose another target");
    } else {
      suffixes.add("");
      files.put(name, content);
    }
  }

  @Override
  public void get(String name, Path destination) throws IOException {
    if (decryptor == null) {
      getWithoutKey(name, destination);
      return;
    }
    Path encrypted = destination.resolveSibling(destination.getFileName() + SUFFIX);
    try {
      files.get(name + SUFFIX, encrypted);
      decryptor.decrypt(location() + "/" + name + SUFFIX, encrypted).saveAs(destination);
    } catch (NoSuchFileException notEncrypted) {
      files.get(name, destination);
    } finally {
      Files.deleteIfExists(encrypted);
    }
  }

  private void getWithoutKey(String name, Path destination) throws IOException {
    try {
      files.get(name, destination);
    } catch (NoSuchFileException missing) {
      List<Item> encrypted = new ArrayList<>();
      files.list(name + SUFFIX, encrypted::add);
      throw encrypted.isEmpty()
          ? missing
          : new MissingKey(
              location()
                  + "/"
                  + name
                  + SUFFIX
                  + " is encrypted: name the file of a secret key with --decrypt-with");
    }
  }

  @Override
  public void delete(Collection<String> names) throws IOException {
    // A bucket with versions would keep a marker for each deleted name that never existed.
    files.delete(
        suffixesInUse().stream()
            .flatMap(suffix -> names.stream().map(name -> name + suffix))
            .toList());
  }

  @Override
  public void close() throws IOException {
    files.close();
  }
}
