package io.conclave.testkit.packages;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.OperatingSystemMXBean;
import io.conclave.testkit.process.ShellScript;
import io.conclave.testkit.process.ShellScript.Outcome;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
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
    "8GB, 26701",
    "1GiB, ''",
    "8 moons, ''",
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

  /** Only a machine with at least 2 GiB has room for every row. */
  @ParameterizedTest
  @CsvSource({
    "192, '', 106",
    "256, '', 112",
    "384, '', 180",
    "512, '', 248",
    "1024, '', 564",
    "256, -Xmx200m, 200",
    "256, -Xmx48m, 48",
    "256, -XX:MinHeapFreeRatio=20, 112",
    "512, -XX:MaxRAMPercentage=75, 384",
    "512, -XX:MaxRAMPercentage=90 -XX:MaxRAMPercentage=37.5 -Da=b, 192"
  })
  @Tag("gate")
  void theJvmObeysALimitThatItDoesNotSeeItself(String memoryMib, String javaOpts, long mib)
      throws Exception {
    String flags =
        run(
            "'%s/bin/java' '@%s' $(heap_options 0 \"$1\") $JAVA_OPTS -XX:+PrintFlagsFinal -version"
                .formatted(
                    System.getProperty("java.home"),
                    ShellScript.root().resolve("deploy/jvm.options")),
            memoryMib,
            javaOpts);
    assertEquals(mib, Long.parseLong(flag(flags, "MaxHeapSize")) >> 20);
  }

  /** Release 1.3.0 gave the keys their share of one and a half times a heap of 55 %. */
  @ParameterizedTest
  @ValueSource(ints = {512, 513, 515, 550, 584})
  void from512MibOnTheKeysHaveAsMuchAsInEarlierReleases(int memoryMib) throws Exception {
    String options = run("heap_options 0 \"$1\"", Integer.toString(memoryMib), "");
    Matcher planned = Pattern.compile("heap-for-keys-mib=(\\d+)").matcher(options);
    assertTrue(planned.find(), options);
    int earlierHeapMib = Math.ceilDiv(memoryMib * 55, 200) * 2;
    assertTrue(Integer.parseInt(planned.group(1)) >= earlierHeapMib * 3 / 2, options);
  }

  @Test
  void moreMemoryNeverGivesLessHeap() throws Exception {
    String options =
        run("m=128; while [ $m -le 704 ]; do heap_options 0 $m; m=$((m + 8)); done", "", "");
    List<Integer> heaps =
        Pattern.compile("ErgoHeapSizeLimit=(\\d+)m")
            .matcher(options)
            .results()
            .map(found -> Integer.valueOf(found.group(1)))
            .toList();
    assertEquals(73, heaps.size());
    assertEquals(heaps.stream().sorted().toList(), heaps);
  }

  @ParameterizedTest
  @CsvSource({
    // The limit is on the cgroup, on its parent, on both, or nowhere.
    "/, /a/b, max, 268435456, 256",
    "/, /a/b, 402653184, max, 384",
    "/, /a/b, 402653184, 536870912, 384",
    "/, /a/b, max, max, 2048",
    "/, /a/b, max, 8589934592, 2048",
    // A container sees its cgroup as the root, or has only that one mounted.
    "/, /, 402653184, 1048576, 2048",
    "/docker, /docker/a, 402653184, 1048576, 384",
    "/x\\134x2dy, /x\\x2dy/a, 402653184, 1048576, 384",
    "/other, /a/b, 402653184, 1048576, 2048"
  })
  void theLeastLimitOfCgroupsV2AndTheMachineCounts(
      String mounted, String own, String ofParent, String ofChild, String mib) throws Exception {
    write("proc/meminfo", "MemTotal:        2097152 kB");
    write("proc/self/cgroup", "0::" + own);
    write(
        "proc/self/mountinfo",
        "3 2 0:3 %s groups rw shared:9 - cgroup2 cgroup2 rw".formatted(mounted));
    write("groups/a/memory.max", ofParent);
    write("groups/a/b/memory.max", ofChild);
    assertEquals(mib, run("memory_limit proc", "", ""));
  }

  @Test
  void aLimitThatThrottlesCountsToo() throws Exception {
    write("proc/self/cgroup", "0::/a");
    write("proc/self/mountinfo", "3 2 0:3 / groups ro - cgroup2 cgroup rw");
    write("groups/memory.high", "536870912");
    write("groups/a/memory.high", "max");
    write("groups/a/memory.max", "1073741824");
    assertEquals("512", run("memory_limit proc", "", ""));
    assertEquals("1024", run("memory_limit proc high", "", ""));
  }

  @ParameterizedTest
  @CsvSource({
    "true, false",
    "mkdir -p d/member; touch d/member/identity, true",
    "mkdir -p d/conclave/member, true",
    "mkdir -p d/member; touch -t 200001010000 d/member/identity; echo 248 >d/member/heap, false",
    "mkdir -p d/member; touch -t 200001010000 d/member/identity; echo 564 >d/member/heap, true",
    "mkdir -p d/member; touch d/member/identity; echo 248 >d/member/heap; touch -t 200001010000"
        + " d/member/heap, true"
  })
  void aStoreKeepsTheHeapOfTheHardLimitUntilItIsKnownToFit(String files, boolean hasReserve)
      throws Exception {
    assertEquals(
        "-Dconclave.memory.planned-heap-mib=248"
            + (hasReserve ? "\n-XX:ErgoHeapSizeLimit=564m" : ""),
        run(files + "; reserve_options 0 512 1024 d", "", ""));
    assertEquals("", run("reserve_options 0 1024 1024 d", "", ""));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      value = {"data-dir: /a b # c | /a b", "data-dir: '/a' | /a", "{\"data-dir\": \"/a\"} | ``"})
  void theDataDirectoryOfAFileIsFoundOrUnknown(String line, String found) throws Exception {
    write("config", line);
    assertEquals(found, run("data_in_file config", "", ""));
  }

  @Test
  void aContainerHasItsLimitAtTheRootOfItsCgroups() throws Exception {
    write("proc/self/cgroup", "0::/");
    write("proc/self/mountinfo", "3 2 0:3 / groups ro - cgroup2 cgroup rw,memory_recursiveprot");
    write("groups/memory.max", "268435456");
    assertEquals("256", run("memory_limit proc", "", ""));
  }

  /** There is no {@code meminfo}, as under systemd's {@code ProcSubset=pid}. */
  @ParameterizedTest
  @CsvSource({
    "/, /a, 268435456, 256",
    "/d/1, /d/1/a, 268435456, 256",
    "/, /a, 9223372036854771712, ''"
  })
  void cgroupsV1AreFoundBesideThoseOfV2(String mounted, String own, String bytes, String mib)
      throws Exception {
    write("proc/self/cgroup", "5:cpu:/c\n4:memory:%s\n0::/".formatted(own));
    write(
        "proc/self/mountinfo",
        """
        3 2 0:3 / cpu rw - cgroup cgroup rw,cpu
        4 2 0:4 %s groups rw - cgroup cgroup rw,memory
        5 2 0:5 / unified rw - cgroup2 cgroup2 rw\
        """
            .formatted(mounted));
    write("groups/a/memory.stat", "cache 0\nhierarchical_memory_limit " + bytes);
    assertEquals(mib, run("memory_limit proc", "", ""));
  }

  @Test
  void aSystemWithoutProcHasNoKnownLimit() throws Exception {
    assertEquals("", run("memory_limit proc", "", ""));
  }

  private void write(String name, String text) throws Exception {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text + "\n");
  }

  @ParameterizedTest
  @CsvSource({"0, 131072, 7168", "8589934592, 20480, 11264", "-1, 131072, 29696"})
  void theLimitCombinesQuotaAndMemory(String quota, int memoryMib, long mib) throws Exception {
    String options = run("heap_options \"$1\" " + memoryMib, quota, "");
    assertTrue(options.contains("-XX:ErgoHeapSizeLimit=" + mib + "m"), options);
  }

  @ParameterizedTest
  @CsvSource({
    "16000, '', 448",
    "1024, '', 282",
    "512, '', 0",
    "16000, -Xmx256m, 0",
    "16000, -Xmx262144k, 0",
    "16000, -XX:MaxHeapSize=268435456, 0",
    "16000, -Xmx600m, 300",
    "16000, -Xmx4g, 448",
    "16000, -XX:MaxGCPauseMillis=5, 0",
    "16000, -XX:-UseG1GC, 0"
  })
  void newObjectsGetMoreRoomOnlyInALargeHeapOfG1(String memoryMib, String javaOpts, int mib)
      throws Exception {
    String options = run("heap_options 0 \"$1\"", memoryMib, javaOpts);
    Matcher young = Pattern.compile("MaxNewSize=(\\d+)m").matcher(options);
    assertEquals(mib, young.find() ? Integer.parseInt(young.group(1)) : 0, options);
  }

  @ParameterizedTest
  @CsvSource({
    "0, -XX:ErgoHeapSizeLimit=256m, 256",
    "8589934592, -Xmx64m, 64",
    "-1, -Xmx29696m, 29696"
  })
  void theUsersOptionsWinAndPointersStayShort(String quota, String javaOpts, long mib)
      throws Exception {
    String flags = jvmFlags(quota, javaOpts);
    assertEquals(mib, Long.parseLong(flag(flags, "MaxHeapSize")) >> 20, 16);
    assertEquals("true", flag(flags, "UseCompressedOops"));
  }

  @Test
  void withoutAKnownLimitTheJvmTakesItsShareOfTheMemory() throws Exception {
    var system = (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    long share = (system.getTotalMemorySize() >> 20) * 55 / 100;
    assertEquals(
        Math.min(share, 7168), Long.parseLong(flag(jvmFlags("0", ""), "MaxHeapSize")) >> 20, 16);
    assertEquals(
        Math.min(share, 29696), Long.parseLong(flag(jvmFlags("-1", ""), "MaxHeapSize")) >> 20, 16);
  }

  private String jvmFlags(String quota, String javaOpts) throws Exception {
    return run(
        "'%s/bin/java' '@%s' $(heap_options \"$1\") $JAVA_OPTS -XX:+PrintFlagsFinal -version"
            .formatted(
                System.getProperty("java.home"), ShellScript.root().resolve("deploy/jvm.options")),
        quota,
        javaOpts);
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
