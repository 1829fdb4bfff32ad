package io.conclave.testkit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that {@code .ci/run all} and the workflows, which run area by area, miss no campaign. */
final class AreasTest {
  private static final Path ROOT = Path.of("..");
  private static final Pattern CAMPAIGN = Pattern.compile("@Tag\\(\"(campaign|gate)\"\\)");

  @Test
  void eachCampaignIsInOneArea() throws IOException {
    List<String> packages = areas().stream().flatMap(area -> area.stream().skip(1)).toList();
    List<String> campaigns = campaigns();
    assertTrue(campaigns.contains("testkit.storage.DurabilityTest.java"), campaigns::toString);
    for (String campaign : campaigns) {
      assertEquals(
          1,
          packages.stream().filter(name -> campaign.startsWith(name + ".")).count(),
          "the areas in .ci/areas.txt that have the package of " + campaign);
    }
  }

  /** A contributor looks up the package of a change to find the area to run. */
  @Test
  void eachPackageOfTheProductIsInAnArea() throws IOException {
    List<String> packages = areas().stream().flatMap(area -> area.stream().skip(1)).toList();
    for (String module :
        List.of("actors", "persistence", "http-api", "node", "node/ctl", "testkit/junit")) {
      try (Stream<Path> children =
          Files.list(ROOT.resolve(module).resolve("src/main/java/io/conclave"))) {
        assertEquals(
            List.of(),
            children
                .map(child -> child.getFileName().toString())
                .filter(name -> !packages.contains(name))
                .toList(),
            "the packages of " + module + " that .ci/areas.txt lacks");
      }
    }
  }

  @Test
  void theWorkflowsRunEachArea() throws IOException {
    List<String> names = areas().stream().map(List::getFirst).toList();
    String parts = "part: [static, " + String.join(", ", names) + "]";
    assertTrue(
        Files.readString(ROOT.resolve(".github/workflows/parts.yml")).contains(parts), parts);
  }

  /** Returns the name of each area, followed by its packages. */
  private static List<List<String>> areas() throws IOException {
    return Files.readAllLines(ROOT.resolve(".ci/areas.txt")).stream()
        .filter(line -> !line.startsWith("#"))
        .map(line -> List.of(line.split(" +", -1)))
        .toList();
  }

  private static List<String> campaigns() throws IOException {
    List<String> campaigns = new ArrayList<>();
    for (String module :
        List.of(
            "actors", "persistence", "http-api", "node", "node/ctl", "testkit", "testkit/junit")) {
      Path sources = ROOT.resolve(module).resolve("src/test/java/io/conclave");
      try (Stream<Path> files = Files.walk(sources)) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          if (CAMPAIGN.matcher(Files.readString(file)).find()) {
            campaigns.add(sources.relativize(file).toString().replace('/', '.'));
          }
        }
      }
    }
    return campaigns;
  }
}
