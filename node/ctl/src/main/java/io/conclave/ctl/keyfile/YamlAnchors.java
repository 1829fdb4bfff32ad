package io.conclave.ctl.keyfile;

import io.conclave.base.Bytes;
import io.conclave.ctl.keyfile.YamlCursor.Place;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The values that a file of YAML names with {@code &}, and repeats with {@code *}. An anchor that
 * no alias uses is refused, because it is rather the start of a password.
 */
final class YamlAnchors {
  private static final int BYTES_MAX = 32 << 20;

  /** The heap of an anchor, without its name and its value. */
  private static final int ANCHOR_BYTES = 1000;

  private final Map<String, Bytes> values = new HashMap<>();
  private final Map<String, Place> unused = new LinkedHashMap<>();
  private long bytes;

  void define(String name, Bytes value, Place place) throws MalformedKeyFile {
    count(ANCHOR_BYTES + 2L * name.length() + value.length(), place);
    Place earlier = unused.put(name, place.shortened());
    if (earlier != null) {
      throw unused(earlier);
    }
    values.put(name, value);
  }

  Bytes valueOf(String name, Place place) throws MalformedKeyFile {
    Bytes value = values.get(name);
    if (value == null) {
      throw place.needsQuotes("* begins an alias, which names no earlier value");
    }
    unused.remove(name);
    count(value.length(), place);
    return value;
  }

  void requireAllUsed() throws MalformedKeyFile {
    if (!unused.isEmpty()) {
      throw unused(unused.values().iterator().next());
    }
  }

  private static MalformedKeyFile unused(Place place) {
    return place.needsQuotes("& begins an anchor, which no alias uses");
  }

  private void count(long more, Place place) throws MalformedKeyFile {
    bytes += more;
    if (bytes > BYTES_MAX) {
      throw new MalformedKeyFile(
          place.line(),
          "the anchors and aliases up to here stand for more than %d MiB: write the values out"
              .formatted(BYTES_MAX >> 20));
    }
  }
}
