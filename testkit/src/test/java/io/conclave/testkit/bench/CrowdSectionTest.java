package io.conclave.testkit.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

final class CrowdSectionTest {
  @Test
  void aCostThatGrowsMoreThanFifteenTimesIsFlagged() {
    assertEquals("grows 15.0 times", new CrowdSection.Cost(0.25, 3.75).growth());
    assertEquals(
        "grows 68.6 times **grows too fast**", new CrowdSection.Cost(0.26, 17.84).growth());
  }
}
