package io.conclave.testkit.deploy;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.testkit.deploy.ShellScript.Outcome;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The heap that {@code deploy/heap.sh} and {@code deploy/jvm.options} give a member. */
final class HeapSizeTest {
  @TempDir private Path directory;

  @ParameterizedTest
  @CsvSource({
    "'', ''",
    "0, ''",
    "1000, ''",
    "2147483648, ''",
    "4294967296, 14336",
    "0x100000000, 14336",
    "8.589934592e+09, 28672",
    "9223372036854775807, 29696",
    "-1, 29696",
    "8GB, ''",
    "3e, ''"
  })
  void onlyAQuotaAboveTheDefaultRaisesTheLimit(String quota, String mib) throws Exception {
    assertEquals(mib, run("heap_for_quota \"$1\"", quota, ""));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "name: a\nquota-backend-bytes: 4294967296 # 4 GiB\n# quota-backend-bytes: 1\n",
        "# sizes\rquota-backend-bytes: 4294967296\rname: a\r",
        "quota-backend-bytes: 1\r\nQuota-Backend-Bytes:\t'4_294_967_296'\r\n",
        "{\"name\":\"a\",\"quota-backend-bytes\":4294967296,\"debug\":true}"
      })
  void theQuotaIsFoundInAConfigurationFile(String text) throws Exception {
    Path file = Files.writeString(directory.resolve("etcd conf.yml"), text);
    assertEquals("4294967296", run("quota_in_file \"$1\"", file.toString(), ""));
  }

  @Test
  void aMissingConfigurationFileIsLeftToTheMember() throws Exception {
    assertEquals("", run("quota_in_file \"$1\"", "missing.yml", ""));
  }

  @ParameterizedTest
  @CsvSource({
    "0, -XX:MaxRAM=512m, 282",
    "0, -XX:MaxRAM=1g, 564",
    "0, -XX:MaxRAM=128g, 7168",
    "8589934592, -XX:MaxRAM=20g, 11264",
    "-1, -XX:MaxRAM=128g, 29696",
    "8589934592, -Xmx64m, 64"
  })
  void theJvmCombinesQuotaAndMemory(String quota, String javaOpts, long mib) throws Exception {
    String flags =
        run(
            "'%s/bin/java' '@%s' $(heap_options \"$1\") $JAVA_OPTS -XX:+PrintFlagsFinal -version"
                .formatted(
                    System.getProperty("java.home"),
                    ShellScript.root().resolve("deploy/jvm.options")),
            quota,
            javaOpts);
    assertEquals(mib, Long.parseLong(flag(flags, "MaxHeapSize")) >> 20, 16);
    assertEquals("true", flag(flags, "UseCompressedOops"));
  }

  private static String flag(String flags, String name) {
    Matcher line = Pattern.compile(" " + name + " += (\\S+)").matcher(flags);
    assertTrue(line.find(), flags);
    return line.group(1);
  }

  private String run(String command, String argument, String javaOpts) throws Exception {
    String script = ". '" + ShellScript.root().resolve("deploy/heap.sh") + "'; " + command;
    Outcome outcome =
        ShellScript.run(
            List.of("-euc", script, "sh", argument), directory, Map.of("JAVA_OPTS", javaOpts));
    assertEquals(0, outcome.exitCode(), outcome.output());
    return outcome.output().strip();
  }
}
