package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.json.JsonMappers;
import io.conclave.net.grpc.Service;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import tools.jackson.databind.JsonNode;

/** Uses the shipped {@code .proto} files with the grpcurl that {@code .ci/run} provides. */
@Tag("slow")
@Needs(Program.GRPCURL)
final class GrpcurlTest {
  @RegisterExtension private static final V3Server V3 = new V3Server();
  private static final Path PROTOS = Path.of("target/classes/proto");

  @Test
  void historyListsAPut() throws Exception {
    JsonNode put =
        call(
            "etcdserverpb/kv.proto",
            "etcdserverpb.KV/Put",
            "{\"key\":\"L2E=\",\"value\":\"MQ==\"}");
    JsonNode history =
        call(
            "conclavepb/history.proto",
            "conclavepb.History/ChangeList",
            "{\"key\":\"L2E=\",\"values\":true}");

    assertEquals(1, history.path("changes").size(), history::toString);
    assertEquals(put.requiredAt("/header/revision"), history.at("/changes/0/revision"));
    assertEquals("MQ==", history.at("/changes/0/kv/value").asString());
  }

  @Test
  void allFilesCompileTogether() throws Exception {
    List<String> arguments = new ArrayList<>();
    try (Stream<Path> files = Files.walk(PROTOS)) {
      files
          .filter(Files::isRegularFile)
          .forEach(file -> arguments.add("-proto=" + PROTOS.relativize(file)));
    }
    arguments.add("list");
    List<String> services = grpcurl(arguments).lines().toList();

    assertEquals(Service.values().length, services.size(), services::toString);
    assertTrue(services.contains("conclavepb.Browse"), services::toString);
  }

  private static JsonNode call(String file, String method, String request) throws Exception {
    String address = "127.0.0.1:" + V3.server().clientPort();
    return JsonMappers.create()
        .readTree(
            grpcurl(
                List.of(
                    "-plaintext", "-max-time=60", "-proto", file, "-d", request, address, method)));
  }

  private static String grpcurl(List<String> arguments) throws Exception {
    List<String> command =
        new ArrayList<>(List.of(Program.GRPCURL.command(), "-import-path", PROTOS.toString()));
    command.addAll(arguments);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertEquals(0, process.waitFor(), output);
    return output;
  }
}
