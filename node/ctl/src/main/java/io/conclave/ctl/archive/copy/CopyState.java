package io.conclave.ctl.archive.copy;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.FileName;
import io.conclave.ctl.archive.format.Inventory;
import io.conclave.ctl.archive.format.TimelineId;
import io.conclave.ctl.archive.read.Coverage;
import io.conclave.ctl.archive.store.StoreOptions;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

/**
 * The progress of {@code --copy-to}, which the archiver saves in its directory.
 *
 * @param revision the newest copied revision, or 0
 * @param time the target has every change up to this time; the epoch if it has none
 * @param error why the last attempt failed or what the target lacks, or an empty text
 * @param oldest the oldest moment in the target
 * @param keep the target's retention, or zero if it is unknown
 * @param inode that of the target's directory when it was last listed, or an empty text
 */
public record CopyState(
    String target,
    long revision,
    Instant time,
    String error,
    Optional<Instant> oldest,
    Duration keep,
    Keys keys,
    String inode) {
  /**
   * The recipients of the copy.
   *
   * @param since a snapshot after this time, and all that follows it, is encrypted to them
   */
  public record Keys(String fingerprints, Instant since, Optional<Instant> expiry) {
    static final Keys NONE = new Keys("", Instant.EPOCH, Optional.empty());
  }

  public CopyState(String target, long revision, Instant time, String error) {
    this(target, revision, time, error, Optional.empty(), Duration.ZERO, Keys.NONE, "");
  }

  /** The name of the file in the archive's directory. */
  public static final String FILE = "copy";

  /** Keeps the state of the last other target, so that a mistyped flag does not erase it. */
  private static final String FORMER_FILE = "copy-former";

  private static final String TRUNCATION_REMEDY =
      "verify the local archive, and delete that file in the copy, so that it is sent again";

  /** Returns empty if the archive has no copy. */
  public static Optional<CopyState> read(Path directory) throws IOException {
    return readFile(directory.resolve(FILE));
  }

  private static Optional<CopyState> readFile(Path file) throws IOException {
    try {
      var fields = new Properties();
      fields.load(new StringReader(Files.readString(file)));
      return Optional.of(
          new CopyState(
              fields.getProperty("target", ""),
              Long.parseLong(fields.getProperty("revision", "")),
              Instant.parse(fields.getProperty("time", "")),
              fields.getProperty("error", ""),
              time(fields, "oldest"),
              Duration.parse(fields.getProperty("keep", "PT0S")),
              new Keys(
                  fields.getProperty("keys", ""),
                  time(fields, "keys-since").orElse(Instant.EPOCH),
                  time(fields, "keys-expiry")),
              fields.getProperty("inode", "")));
    } catch (NoSuchFileException absent) {
      return Optional.empty();
    } catch (IllegalArgumentException | DateTimeException malformed) {
      throw new IOException(file + " is damaged: delete it", malformed);
    }
  }

  private static Optional<Instant> time(Properties fields, String name) {
    return Optional.ofNullable(fields.getProperty(name)).map(Instant::parse);
  }

  /** Returns the saved state if it is that of this target, and otherwise an empty one. */
  public static CopyState of(Path directory, String target) {
    var none = new CopyState(target, 0, Instant.EPOCH, "");
    try {
      Optional<CopyState> last = read(directory);
      if (last.isPresent() && !last.get().isOf(target)) {
        last = readFile(directory.resolve(FORMER_FILE));
      }
      return last.filter(state -> state.isOf(target)).orElse(none);
    } catch (IOException damaged) {
      return none;
    }
  }

  /** Keeps the saved state if it is that of another target, which has worked. */
  static void keepFormer(Path directory, String target) throws IOException {
    if (read(directory).filter(last -> last.hasWorked() && !last.isOf(target)).isPresent()) {
      DurableFiles.write(
          directory.resolve(FORMER_FILE), Bytes.utf8(Files.readString(directory.resolve(FILE))));
    }
  }

  private boolean isOf(String other) {
    return normal(target).equals(normal(other));
  }

  /** Whether a listing of the target has the newest copied revision. */
  boolean isReachedBy(Inventory held) {
    return held.timelines().stream()
        .anyMatch(each -> !each.bases.isEmpty() && each.last() >= revision);
  }

  /** Returns one spelling for a target, without touching it. */
  static String normal(String target) {
    return StoreOptions.isUrl(target)
        ? target.replaceFirst("/+$", "")
        : Path.of(target).toAbsolutePath().normalize().toString();
  }

  /** Whether the target has ever had a restorable moment of this archive. */
  public boolean hasWorked() {
    return revision > 0;
  }

  /** Whether the copy has passed a base, or the end of a timeline. */
  public boolean hasPassed(FileName moment, TimelineId current) {
    return moment.timeline().equals(current)
        ? revision >= moment.revision() && !time.isBefore(moment.time())
        : time.isAfter(moment.time());
  }

  /** Returns how much of the archive's time the copy lacks at its end. */
  public Duration lagBehind(Coverage archive) {
    Duration lag = Duration.between(hasWorked() ? time : archive.start(), archive.end());
    return lag.isNegative() ? Duration.ZERO : lag;
  }

  /** Returns this state as a listing of the target confirms or corrects it. */
  public CopyState checked(Inventory held) {
    List<String> problems = new ArrayList<>(List.of(error));
    held.truncated()
        .findFirst()
        .map(name -> name.text() + " is empty or truncated: " + TRUNCATION_REMEDY)
        .ifPresent(problems::add);
    problems.addAll(held.losses(target));
    if (!isReachedBy(held)) {
      problems.add(hasWorked() ? "its files have vanished: check its mount" : "it has no snapshot");
    }
    String first = problems.stream().filter(text -> !text.isEmpty()).findFirst().orElse("");
    return new CopyState(
        target, revision, time, first, held.baseTimes().findFirst(), keep, keys, inode);
  }

  /** Replaces the saved state. */
  public void write(Path directory) throws IOException {
    var fields = new Properties();
    fields.setProperty("target", target);
    fields.setProperty("revision", Long.toString(revision));
    fields.setProperty("time", time.toString());
    fields.setProperty("error", error);
    oldest.ifPresent(moment -> fields.setProperty("oldest", moment.toString()));
    fields.setProperty("keep", keep.toString());
    fields.setProperty("keys", keys.fingerprints);
    fields.setProperty("keys-since", keys.since.toString());
    keys.expiry.ifPresent(moment -> fields.setProperty("keys-expiry", moment.toString()));
    fields.setProperty("inode", inode);
    var text = new StringWriter();
    fields.store(text, null);
    DurableFiles.write(directory.resolve(FILE), Bytes.utf8(text.toString()));
  }

  public CopyState failing(String reason) {
    return new CopyState(target, revision, time, reason, oldest, keep, keys, inode);
  }
}
