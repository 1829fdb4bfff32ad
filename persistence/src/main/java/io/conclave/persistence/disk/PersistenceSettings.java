package io.conclave.persistence.disk;

import com.typesafe.config.Config;
import io.conclave.member.repair.ScrubPace;
import io.conclave.raft.core.Sizes;
import io.conclave.settings.SettingsReader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.apache.pekko.actor.AbstractExtensionId;
import org.apache.pekko.actor.ClassicActorSystemProvider;
import org.apache.pekko.actor.ExtendedActorSystem;
import org.apache.pekko.actor.Extension;

/**
 * The settings under {@code conclave.persistence}, which this module's {@code reference.conf}
 * documents.
 *
 * @param directory the member's data directory; all files are below it unless configured otherwise
 * @param journalDirectory the directory of the journal segments; it may be on another disk
 * @param segmentBytes the size at which a segment is closed
 * @param maxSnapshots the number of verified snapshots to keep while there is space; 0 keeps all
 */
public record PersistenceSettings(
    Path directory,
    Path journalDirectory,
    String engine,
    int segmentBytes,
    long diskReserveBytes,
    int maxSnapshots,
    Values values)
    implements Extension {
  /** The settings of the value files; see {@code reference.conf}. */
  public record Values(
      long fileBytes, long cacheBytes, long rewriteBytesPerSecond, ScrubPace scrub) {}

  /** Persistence id of the only persistent actor that the journal serves. */
  public static final String PERSISTENCE_ID = "raft";

  private static final Id ID = new Id();

  private static final Set<String> ENGINES = Set.of("auto", "native", "java");
  private static final int KIBIBYTE = 1 << 10;
  private static final int MEBIBYTE = 1 << 20;

  /**
   * Returns the settings of {@code system}, which are read once. They are an extension because
   * Pekko instantiates the plugins itself and passes them no settings.
   */
  public static PersistenceSettings of(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /**
   * Reads and checks all settings.
   *
   * @param root the whole configuration
   * @throws io.conclave.settings.InvalidSettings listing every bad value
   */
  public static PersistenceSettings from(Config root) {
    var reader = new SettingsReader(root, "conclave.persistence");
    String directory = reader.text("directory");
    reader.check(!directory.isEmpty(), "directory", "is not set");
    String journal = reader.text("journal-directory");
    String engine = reader.text("engine");
    reader.check(ENGINES.contains(engine), "engine", "must be auto, native or java");
    var settings =
        new PersistenceSettings(
            Path.of(directory),
            journal.isEmpty() ? DataFile.JOURNAL.in(Path.of(directory)) : Path.of(journal),
            engine,
            (int) reader.bytes("segment-size", 64 * KIBIBYTE, 256 * MEBIBYTE),
            reader.bytes("disk-reserve", 0, Long.MAX_VALUE),
            reader.integer("max-snapshots", 0, 1_000_000),
            new Values(
                reader.bytes("values.file-size", 64 * KIBIBYTE, 1L << 30),
                reader.bytes("values.cache-size", 0, 1L << 40),
                reader.bytes("values.rewrite-rate", 64 * KIBIBYTE, 1L << 40),
                new ScrubPace(
                    reader.bytes("values.scrub-rate", 0, 1L << 30),
                    reader.duration(
                        "values.scrub-interval", Duration.ofSeconds(1), Duration.ofDays(365)))));
    reader.finish();
    return settings;
  }

  public Path path(DataFile file) {
    return file.in(directory);
  }

  /** Returns a write buffer size so large that LevelDB never compacts a segment into tables. */
  public int writeBufferBytes() {
    return 2 * segmentBytes + 2 * Sizes.JOURNAL_WRITE_MAX;
  }

  private static final class Id extends AbstractExtensionId<PersistenceSettings> {
    @Override
    public PersistenceSettings createExtension(ExtendedActorSystem system) {
      return from(system.settings().config());
    }
  }
}
