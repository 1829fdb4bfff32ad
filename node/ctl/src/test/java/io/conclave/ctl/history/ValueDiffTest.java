package io.conclave.ctl.history;

import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.base.Bytes;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ValueDiffTest {
  private static List<String> diff(String before, String after) {
    return ValueDiff.between(Bytes.utf8(before), Bytes.utf8(after));
  }

  private static String lines(String name, int count) {
    return IntStream.range(0, count).mapToObj(i -> name + i + "\n").collect(joining());
  }

  @Test
  void changedLinesHaveContext() {
    assertEquals(
        List.of("@@ -1,3 +1,3 @@", " a", "-b", "+x", " c"), diff("a\nb\nc\n", "a\nx\nc\n"));
  }

  @Test
  void aNewFinalNewlineIsShown() {
    assertEquals(List.of("@@ -1,1 +1,2 @@", " a", "+"), diff("a", "a\n"));
  }

  @Test
  void binaryValuesShowTheirSizes() {
    assertEquals(List.of("(binary value, 1 -> 3 bytes)"), diff("a", "a\0b"));
  }

  @Test
  void aSmallChangeOfALargeValueStaysSmall() {
    String before = lines("a", 100_000);
    assertEquals(9, diff(before, before.replace("\na50000\n", "\nb\n")).size());
  }

  @Test
  void largeValuesWithLittleInCommonAreReplacedAsAWhole() {
    List<String> diff = diff("top\n" + lines("a", 50_000), "top\n" + lines("b", 50_000));
    assertEquals(List.of("@@ -1,50001 +1,50001 @@", " top", "-a0"), diff.subList(0, 3));
    assertEquals(100_002, diff.size());
  }
}
