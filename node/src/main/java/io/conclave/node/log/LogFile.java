package io.conclave.node.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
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
import java.util.Optional;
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
  private final String stem;
  private final String extension;

  /** A stream and not a channel, which an interrupt of the writing thread would close. */
  private FileOutputStream out;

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
    this.file = file.toAbsolutePath();
    this.rotation = rotation;
    this.clock = clock;
    String name = String.valueOf(this.file.getFileName());
    int dot = name.lastIndexOf('.');
    this.stem = (dot < 0 ? name : name.substring(0, dot)) + "-";
    this.extension = dot < 0 ? "" : name.substring(dot);
    Path directory = this.file.getParent();
    if (rotation.isPresent() && directory != null && !Files.isDirectory(directory)) {
      Files.createDirectories(directory);
    }
    this.out = new FileOutputStream(this.file.toFile(), true);
  }

  @Override
  public void write(char level, String text) throws IOException {
    byte[] bytes = text.getBytes(UTF_8);
    try {
      if (rotation.isPresent()) {
        // The size is read each time, because another program may truncate or delete the file.
        long size = file.toFile().length();
        if (!Files.exists(file)) {
          reopen();
        } else if (size > 0 && size + bytes.length > rotation.get().bytesMax()) {
          rotate(rotation.get());
        }
      }
    } finally {
      out.write(bytes);
    }
  }

  private void reopen() throws IOException {
    FileOutputStream before = out;
    out = new FileOutputStream(file.toFile(), true);
    before.close();
  }

  private void rotate(Rotation rules) throws IOException {
    Instant now = clock.instant();
    Path backup = file.resolveSibling(stem + TIME.format(now.atZone(rules.zone())) + extension);
    Files.move(file, backup);
    reopen();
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

  private static void compress(Path plain) throws IOException {
    try (OutputStream to = new FileOutputStream(plain + GZIP);
        OutputStream zipped = new GZIPOutputStream(to)) {
      Files.copy(plain, zipped);
    }
    Files.delete(plain);
  }
}
