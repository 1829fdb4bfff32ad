package io.conclave.net.access;

import io.conclave.base.Bytes;
import io.conclave.json.JsonMappers;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import tools.jackson.core.StreamReadFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;
import tools.jackson.databind.node.ObjectNode;

/** Runs an access log in memory. */
public final class WrittenLines implements AccessLog.Output {
  private static final ObjectMapper JSON =
      JsonMappers.builder().enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION).build();

  private final List<String> lines = new CopyOnWriteArrayList<>();

  private WrittenLines() {}

  /** Returns the lines that {@code use} causes, with single quotes and without time and address. */
  public static List<String> of(
      AccessFilter.Level level, List<String> prefixes, Consumer<AccessLog> use) {
    var output = new WrittenLines();
    var filter = new AccessFilter(level, prefixes.stream().map(Bytes::utf8).toList());
    AccessLog log = AccessLog.start(new AccessLog.Settings(filter, output), () -> 1);
    try {
      use.accept(log);
    } finally {
      log.close();
    }
    return List.copyOf(output.lines);
  }

  @Override
  public void write(Bytes written) throws IOException {
    for (String line : written.utf8().lines().toList()) {
      JsonNode shortened = ((ObjectNode) JSON.readTree(line)).without(List.of("time", "address"));
      lines.add(shortened.toString().replace('"', '\''));
    }
  }

  @Override
  public void close() {}
}
