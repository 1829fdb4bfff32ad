package io.conclave.node.directory;

import io.conclave.base.Bytes;
import io.conclave.metrics.Repair;
import io.conclave.metrics.Repairs;
import io.conclave.metrics.Repairs.Tally;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.DurableFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Keeps a member's {@link Repairs} across restarts, which a fault may itself cause. The file only
 * informs, so a member also runs if it is damaged or cannot be written. Thread-safe.
 */
public final class RepairFile {
  private static final Pattern LINE = Pattern.compile("(\\w+) (\\d{1,18}) (\\d{1,18})");

  private final Path member;
  private final Repairs repairs;
  private Map<Repair, Tally> saved;
  private boolean hasWarned;

  private RepairFile(Path member, Repairs repairs, Map<Repair, Tally> saved) {
    this.member = member;
    this.repairs = repairs;
    this.saved = saved;
  }

  /** Adds the repairs that are saved in a {@code member} directory to {@code repairs}. */
  public static RepairFile load(Path member, Repairs repairs) {
    Map<Repair, Tally> saved = read(member);
    repairs.addEarlier(saved);
    return new RepairFile(member, repairs, saved);
  }

  /** Counts and saves a repair of a member that does not run. */
  public void add(Repair kind, String cause) {
    repairs.add(kind, cause);
    save();
  }

  /** Writes the file if there are new repairs. After a failure, the next call tries again. */
  public synchronized void save() {
    Map<Repair, Tally> tallies = repairs.tallies();
    if (tallies.equals(saved)) {
      return;
    }
    List<String> lines = new ArrayList<>();
    new TreeMap<>(tallies)
        .forEach((kind, tally) ->
            lines.add(kind.label() + " " + tally.count() + " " + tally.lastMillis()));
    try {
      DurableFiles.createDirectories(member);
      DurableFiles.write(DataFile.REPAIRS.in(member), Bytes.utf8(CheckedLines.seal(lines)));
      saved = tallies;
    } catch (IOException failed) {
      if (!hasWarned) {
        LoggerFactory.getLogger(RepairFile.class)
            .warn("cannot save the count of repairs ({}): check the disk", failed.toString());
      }
      hasWarned = true;
    }
  }

  private static Map<Repair, Tally> read(Path member) {
    Map<Repair, Tally> tallies = new EnumMap<>(Repair.class);
    for (String line : lines(member)) {
      Matcher fields = LINE.matcher(line);
      for (Repair kind : Repair.values()) {
        if (fields.matches() && fields.group(1).equals(kind.label())) {
          tallies.put(
              kind, new Tally(Long.parseLong(fields.group(2)), Long.parseLong(fields.group(3))));
        }
      }
    }
    return tallies;
  }

  private static List<String> lines(Path member) {
    try {
      return CheckedLines.read(DataFile.REPAIRS.in(member))
          .flatMap(CheckedLines::open)
          .orElse(List.of());
    } catch (IOException unreadable) {
      return List.of();
    }
  }
}
