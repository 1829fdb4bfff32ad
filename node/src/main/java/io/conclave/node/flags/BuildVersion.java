package io.conclave.node.flags;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.conclave.api.EtcdVersion;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Properties;

/** The version of this build, and the etcd version that it reports. */
public final class BuildVersion {
  /** The version of the etcdctl that conclavectl replaces; scripts parse it. */
  public static final String ETCD = EtcdVersion.V2.server();

  private BuildVersion() {}

  /**
   * Our own version, {@code development} if the classes don't come from a jar. The manifest would
   * not do, because an application that merges its libraries has a manifest of its own.
   */
  public static String conclave() {
    var build = new Properties();
    try (InputStream recorded =
        BuildVersion.class.getResourceAsStream("/META-INF/maven/io.conclave/node/pom.properties")) {
      if (recorded != null) {
        build.load(recorded);
      }
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read what the build recorded", e);
    }
    return build.getProperty("version", "development");
  }

  /** Returns the Git commit that the build recorded, or {@code unknown} if it recorded none. */
  static String commit() {
    try (InputStream recorded =
        BuildVersion.class.getResourceAsStream("/io/conclave/node/commit")) {
      return recorded == null ? "unknown" : new String(recorded.readAllBytes(), US_ASCII).strip();
    } catch (IOException e) {
      throw new UncheckedIOException("cannot read what the build recorded", e);
    }
  }

  /** Returns the first line of the log: the versions, the heap size and the process id. */
  public static String running() {
    return "Conclave %s (%s), Java %s, heap %d MB, pid %d"
        .formatted(
            conclave(),
            commit(),
            Runtime.version().feature()
                + "."
                + Runtime.version().interim()
                + "."
                + Runtime.version().update(),
            Runtime.getRuntime().maxMemory() >> 20,
            ProcessHandle.current().pid());
  }

  /** Returns the output of {@code --version}. */
  public static String text(EtcdVersion etcd) {
    return String.join(
        "\n",
        "etcd Version: " + etcd.server(),
        "Conclave Version: " + conclave(),
        "Git SHA: " + commit(),
        "Java Version: " + Runtime.version(),
        "OS/Arch: "
            + System.getProperty("os.name").toLowerCase(Locale.ROOT)
            + "/"
            + System.getProperty("os.arch"),
        "");
  }
}
