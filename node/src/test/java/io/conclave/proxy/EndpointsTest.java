package io.conclave.proxy;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.flags.StartRefused;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class EndpointsTest {
  @ParameterizedTest
  @ValueSource(strings = {"{\"PeerURLs\":[\"http", "{\"PeerURLs\":[{}]}", "text"})
  void aDamagedFileRefusesTheStart(String text, @TempDir Path directory) throws IOException {
    Path file = Files.writeString(directory.resolve("cluster"), text);
    String message =
        assertThrows(StartRefused.class, () -> Endpoints.savedPeerUrls(directory)).getMessage();
    assertTrue(message.contains(file.toString()), message);
  }
}
