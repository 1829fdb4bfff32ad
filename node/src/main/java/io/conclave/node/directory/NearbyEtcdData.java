package io.conclave.node.directory;

import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds etcd's data on the volume of an empty data directory. Images and charts keep it in
 * different places, and clients would take a new cluster beside it for their emptied store.
 */
public final class NearbyEtcdData {
  /** The name of the image's data directory, whose parent is the member's own volume. */
  private static final String OF_IMAGE = "member.etcd";

  private static final String SUFFIX = ".etcd";

  /** The usual data directories below a volume, apart from etcd's default of NAME.etcd. */
  private static final List<String> USUAL =
      List.of("data", "etcd", "etcd-data", "etcd_data", "default", "db");

  private NearbyEtcdData() {}

  /** Returns the refusal to found an empty cluster, if a usual place has or may have such data. */
  public static Optional<StartRefused> objection(NodeSettings settings) {
    Path own = settings.dataDirectory().toAbsolutePath().normalize();
    for (Path place : places(own, settings)) {
      try {
        if (!place.equals(own) && hasData(place)) {
          return Optional.of(
              StartRefused.because(
                  "%s is empty, but %s has data of etcd: make that the --data-dir"
                      + " (persistence.directory in the Helm chart), or import it with"
                      + " --restore-from. To found an empty cluster, move that data away",
                  own, place));
        }
      } catch (IOException unreadable) {
        return Optional.of(
            StartRefused.because(
                "%s is empty, and %s may have data of etcd, but cannot be read: run as its owner."
                    + " To found an empty cluster, move it away",
                own, place));
      }
    }
    return Optional.empty();
  }

  private static List<Path> places(Path own, NodeSettings settings) {
    List<Path> places = new ArrayList<>(below(own, settings));
    Path parent = own.getParent();
    if (parent != null && own.endsWith(OF_IMAGE)) {
      places.add(parent);
      places.addAll(below(parent, settings));
    } else if (parent != null && settings.autoJoin().isPresent()) {
      // This parent may be shared, as /var/lib is, so "etcd" may belong to another service.
      places.add(parent);
      Stream.of("data", "default" + SUFFIX, OF_IMAGE, settings.name() + SUFFIX)
          .filter(name -> isUsual(name, settings))
          .forEach(name -> places.add(parent.resolve(name)));
    }
    return places;
  }

  /** Searches two levels, for places such as etcd/data. */
  private static List<Path> below(Path volume, NodeSettings settings) {
    return children(volume, settings)
        .flatMap(child -> Stream.concat(Stream.of(child), children(child, settings)))
        .toList();
  }

  private static Stream<Path> children(Path directory, NodeSettings settings) {
    String[] names = directory.toFile().list((parent, name) -> isUsual(name, settings));
    return names == null ? Stream.empty() : Stream.of(names).sorted().map(directory::resolve);
  }

  private static boolean isUsual(String name, NodeSettings settings) {
    boolean isOfOtherMember =
        settings.initialCluster().members().keySet().stream()
            .filter(member -> !member.equals(settings.name()))
            .anyMatch(member -> name.equals(member) || name.equals(member + SUFFIX));
    return !isOfOtherMember
        && (USUAL.contains(name) || name.endsWith(SUFFIX) || name.equals(settings.name()));
  }

  /** Data that has moved in counts too, because a reinstallation may forget where it is. */
  private static boolean hasData(Path place) throws IOException {
    DataLayout layout = DataLayout.of(place, Optional.empty());
    for (Path directory : List.of(place, layout.member())) {
      if (Files.isDirectory(directory) && !Files.isExecutable(directory)) {
        throw new IOException(directory + " cannot be searched");
      }
    }
    return Files.exists(layout.etcdDatabase())
        || layout.isTakenOver()
        || (Files.isDirectory(layout.etcdLog()) && !layout.etcdLogFiles().isEmpty());
  }
}
