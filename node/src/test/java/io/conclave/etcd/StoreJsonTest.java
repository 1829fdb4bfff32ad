package io.conclave.etcd;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.conclave.keyspace.state.KeySpace;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks unusual JSON in etcd's files, and failures of the streams that carry it. */
final class StoreJsonTest {
  @TempDir private Path directory;

  @Test
  void aFailedWriteKeepsItsException() {
    var full = new IOException("No space left on device");
    var disk =
        new OutputStream() {
          @Override
          public void write(int one) throws IOException {
            throw full;
          }
        };
    KeySpace tree = KeySpace.initial(EtcdStore.HISTORY);
    assertSame(
        full,
        assertThrows(
            IOException.class,
            () -> EtcdStoreJson.write(tree, List.of(), EtcdWriter.Version.TWO, disk)));
  }

  @ParameterizedTest
  @ValueSource(strings = {"{\"Root\":{", "{\"CurrentIndex\":\"x\"}", "text"})
  void aMalformedSnapshotIsUnreadable(String json) {
    var in = new ByteArrayInputStream(json.getBytes(UTF_8));
    assertThrows(IOException.class, () -> EtcdSnapshot.load(in, new EtcdStore()));
  }

  @Test
  void aMalformedCommandOfEtcd04IsUnreadable() {
    assertThrows(IOException.class, () -> read(entry(1, "etcd:set", "{'key':")));
  }

  @Test
  void aComparisonOfEtcd04WithTheLargestIndexFails() throws IOException {
    EtcdData data =
        read(
            entry(1, "etcd:set", "{'key':'/a','value':'1'}"),
            entry(2, "etcd:compareAndDelete", "{'key':'/a','prevIndex':18446744073709551615}"));
    assertEquals(1, data.counts().keys());
  }

  private EtcdData read(String... entries) throws IOException {
    Path log = Files.writeString(directory.resolve("log"), String.join("", entries));
    return Etcd04Data.read(Files.createDirectory(directory.resolve("snapshot")), log);
  }

  /** Encodes an entry of the first term. All its numbers must be below 128. */
  private static String entry(int index, String name, String command) {
    String fields =
        "\010%c\020\001\032%c%s\042%c%s"
            .formatted(index, name.length(), name, command.length(), command.replace('\'', '"'));
    return "%8x\n%s".formatted(fields.length(), fields);
  }
}
