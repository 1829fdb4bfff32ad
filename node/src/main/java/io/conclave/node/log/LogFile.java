package io.conclave.node.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;

/**
 * A file to which log lines are appended, and which may be rotated by etcd's rules: {@code
 * etcd.log} becomes {@code etcd-2006-01-02T15-04-05.000.log}. Logback's rolling policies have other
 * names, cannot limit both the number and the age of files, and are not loaded when the first lines
 * are written. Not thread-safe.
 */
public final class LogFile implements LogOutputs.Output {
  private static final String GZIP = ".gz";
  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH-mm-ss.SSS", Locale.ROOT);

  private final Path file;
  private final Optional<Rotation> rotation;
  private final InstantSource clock;
  private final boolean isPrivate;
  private final Runner cleanups;
  private final boolean isRegular;
  private final Lock lock;
  private final String stem;
  private final String extension;

  /** A stream and not a channel, which an interrupt of the writing thread would close. */
  private FileOutputStream out;

  /** The identity of the open file, or null if the file system has none. */
  private Object openKey;

  /** The mode of new files. A file that logrotate has renamed passes its mode on. */
  private Optional<Set<PosixFilePermission>> mode;

  /** Work on files. */
  interface Step {
    void run() throws IOException;
  }

  /** Runs a step, at once or on another thread. */
  interface Runner {
    void run(Step step) throws IOException;
  }

  /**
   * The settings of {@code --log-rotation-config-json}.
   *
   * @param bytesMax the size that the file does not exceed, unless a single line is longer
   * @param ageMax the age at which a rotated file is deleted; zero for no limit
   * @param backupsMax the number of rotated files that are kept; zero for no limit
   * @param localTime whether the names have the local time instead of UTC
   * @param compress whether rotated files are compressed with gzip
   */
  public record Rotation(
      long bytesMax, Duration ageMax, int backupsMax, boolean localTime, boolean compress) {
    private ZoneId zone() {
      return localTime ? ZoneId.systemDefault() : ZoneOffset.UTC;
    }
  }

  private record Backup(Path path, Instant time) {}

  /** Opens the file. As in etcd, a missing directory is created only for a file that is rotated. */
  LogFile(Path file, Optional<Rotation> rotation, InstantSource clock) throws IOException {
    this(file, rotation, clock, false, Step::run);
  }

  /**
   * @param isPrivate whether new files are hidden from users outside the owner's group
   * @param cleanups deletes and compresses rotated files
   */
  LogFile(
      Path file,
      Optional<Rotation> rotation,
      InstantSource clock,
      boolean isPrivate,
      Runner cleanups)
      throws IOException {
    this.isPrivate = isPrivate;
    this.cleanups = cleanups;
    this.file = file.toAbsolutePath();
    this.rotation = rotation.filter(rules -> mayRotate(this.file));
    this.clock = clock;
    String name = String.valueOf(this.file.getFileName());
    int dot = name.lastIndexOf('.');
    this.stem = (dot < 0 ? name : name.substring(0, dot)) + "-";
    this.extension = dot < 0 ? "" : name.substring(dot);
    Path directory = this.file.getParent();
    if (this.rotation.isPresent() && directory != null && !Files.isDirectory(directory)) {
      Files.createDirectories(directory);
    }
    this.mode =
        isPrivate ? Optional.of(PosixFilePermissions.fromString("rw-r-----")) : Optional.empty();
    open();
    this.isRegular = Files.isRegularFile(this.file);
    this.lock = OutputLocks.of(this.file);
  }

  /** A rotation would rename a link such as {@code /dev/stdout}. */
  public static boolean mayRotate(Path file) {
    return file.startsWith("/dev/shm") || !(file.startsWith("/dev") || file.startsWith("/proc"));
  }

  @Override
  public void write(char level, String text) throws IOException {
    append(text.getBytes(UTF_8), rotation.isPresent() ? Step::run : this::followIfPossible);
  }

  /** Opening a pipe again could wait for a reader. */
  private void followIfPossible(Step preparation) {
    try {
      if (isRegular) {
        preparation.run();
      }
    } catch (IOException uncreatable) {
      // The lines stay in the renamed file until another program creates the new one.
    }
  }

  /**
   * Appends lines. If the disk takes only a part of them, that part is removed again.
   *
   * @param preparation runs the rotation, after whose failure the lines go to the open file
   */
  void append(byte[] lines, Runner preparation) throws IOException {
    lock.lock();
    try {
      try {
        preparation.run(() -> prepareFor(lines.length));
      } finally {
        appendWhole(lines);
      }
    } finally {
      lock.unlock();
    }
  }

  /**
   * Rotates the file if it has no room for {@code bytes}. The path is examined each time, because
   * another program may truncate, rename or delete the file.
   */
  private void prepareFor(int bytes) throws IOException {
    PosixFileAttributes now;
    try {
      now = Files.readAttributes(file, PosixFileAttributes.class);
    } catch (NoSuchFileException gone) {
      reopen();
      return;
    }
    if (!isPrivate && rotation.isEmpty()) {
      mode = Optional.of(now.permissions());
    }
    if (!Objects.equals(now.fileKey(), openKey)) {
      reopen();
    } else if (rotation.isPresent()
        && now.size() > 0
        && now.size() + bytes > rotation.get().bytesMax()) {
      rotate(rotation.get());
    }
  }

  private void appendWhole(byte[] lines) throws IOException {
    long size = file.toFile().length();
    try {
      out.write(lines);
    } catch (IOException failed) {
      if (file.toFile().length() > size
          && OutputLocks.identity(file).orElse(file).equals(openKey)) {
        out.getChannel().truncate(size);
      }
      throw failed;
    }
  }

  void close() throws IOException {
    out.close();
  }

  private void open() throws IOException {
    out = create(file, true);
    openKey = Files.readAttributes(file, BasicFileAttributes.class).fileKey();
  }

  private FileOutputStream create(Path path, boolean appends) throws IOException {
    if (mode.isPresent()) {
      try {
        Files.createFile(path, PosixFilePermissions.asFileAttribute(mode.orElseThrow()));
      } catch (FileAlreadyExistsException keepsItsMode) {
        // An operator or logrotate has chosen who may read it.
      }
    }
    return new FileOutputStream(path.toFile(), appends);
  }

  private void reopen() throws IOException {
    FileOutputStream before = out;
    open();
    before.close();
  }

  private void rotate(Rotation rules) throws IOException {
    Instant now = clock.instant();
    Path backup = file.resolveSibling(stem + TIME.format(now.atZone(rules.zone())) + extension);
    Files.move(file, backup);
    reopen();
    cleanups.run(() -> cleanUp(rules, now));
  }

  private synchronized void cleanUp(Rotation rules, Instant now) throws IOException {
    List<Backup> backups = backups(rules);
    for (int i = 0; i < backups.size(); i++) {
      Backup old = backups.get(i);
      if (rules.backupsMax() > 0 && i >= rules.backupsMax()
          || rules.ageMax().isPositive() && old.time.plus(rules.ageMax()).isBefore(now)) {
        Files.delete(old.path);
      } else if (rules.compress() && !old.path.toString().endsWith(GZIP)) {
        compress(old.path);
      }
    }
  }

  /** Returns the rotated files, the newest first. */
  private List<Backup> backups(Rotation rules) throws IOException {
    try (Stream<Path> siblings = Files.list(file.getParent())) {
      return siblings
          .flatMap(path -> backup(path, rules).stream())
          .sorted(Comparator.comparing(Backup::time).reversed())
          .toList();
    }
  }

  private Optional<Backup> backup(Path path, Rotation rules) {
    String name = path.getFileName().toString();
    String end = name.endsWith(extension + GZIP) ? extension + GZIP : extension;
    if (!name.startsWith(stem) || !name.substring(stem.length()).endsWith(end)) {
      return Optional.empty();
    }
    try {
      String time = name.substring(stem.length(), name.length() - end.length());
      return Optional.of(
          new Backup(path, LocalDateTime.parse(time, TIME).atZone(rules.zone()).toInstant()));
    } catch (DateTimeParseException anotherFile) {
      return Optional.empty();
    }
  }

  private void compress(Path plain) throws IOException {
    try (OutputStream to = create(Path.of(plain + GZIP), false);
        OutputStream zipped = new GZIPOutputStream(to)) {
      Files.copy(plain, zipped);
    }
    Files.delete(plain);
  }
}
