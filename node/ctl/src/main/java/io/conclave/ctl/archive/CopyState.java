package io.conclave.ctl.archive;

import io.conclave.base.Bytes;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Optional;
import java.util.Properties;

/**
 * The progress of {@code --copy-to}, which the archiver saves in its directory for displays.
 *
 * @param revision the newest copied revision, or 0
 * @param time the target has every change up to this time; the epoch if it has none
 * @param error the reason why the last attempt failed, or an empty text
 */
public record CopyState(String target, long revision, Instant time, String error) {
  /** The name of the file in the archive's directory. */
  public static final String FILE = "copy";

  /** Returns empty if the archive has no copy. */
  public static Optional<CopyState> read(Path directory) throws IOException {
    Path file = directory.resolve(FILE);
    try {
      var fields = new Properties();
      fields.load(new StringReader(Files.readString(file)));
      return Optional.of(
          new CopyState(
              fields.getProperty("target", ""),
              Long.parseLong(fields.getProperty("revision", "")),
              Instant.parse(fields.getProperty("time", "")),
              fields.getProperty("error", "")));
    } catch (NoSuchFileException absent) {
      return Optional.empty();
    } catch (IllegalArgumentException | DateTimeException malformed) {
      throw new IOException(file + " is damaged: delete it", malformed);
    }
  }

  /** Replaces the saved state. */
  public void write(Path directory) throws IOException {
    var fields = new Properties();
    fields.setProperty("target", target);
    fields.setProperty("revision", Long.toString(revision));
    fields.setProperty("time", time.toString());
    fields.setProperty("error", error);
    var text = new StringWriter();
    fields.store(text, null);
    DurableFiles.write(directory.resolve(FILE), Bytes.utf8(text.toString()));
  }
}
