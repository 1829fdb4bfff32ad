import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * Summarizes Surefire's reports: the slowest classes, those that were left out, and the failures.
 * Exits with 1 if a test failed, if one was skipped unexpectedly, or if none ran.
 *
 * <p>The arguments are the directory of the reports and the list of expected skips.
 */
final class Reports {
  /** {@code LateStart} gives this reason. */
  private static final String LEFT_OUT = "The run has no time left";

  private static final int SLOWEST_SHOWN = 30;

  private record Timed(double seconds, String name) {}

  private final List<String> expectedSkips;
  private final List<Timed> times = new ArrayList<>();
  private final Set<String> leftOut = new TreeSet<>();
  private final List<String> faults = new ArrayList<>();
  private int passed;
  private int skipped;

  private Reports(List<String> expectedSkips) {
    this.expectedSkips = expectedSkips;
  }

  public static void main(String[] args)
      throws IOException, ParserConfigurationException, SAXException {
    var reports = new Reports(Files.readAllLines(Path.of(args[1])));
    var parser = DocumentBuilderFactory.newInstance().newDocumentBuilder();
    try (Stream<Path> files = Files.walk(Path.of(args[0]))) {
      for (Path file : files.filter(one -> one.toString().endsWith(".xml")).sorted().toList()) {
        reports.addClass(
            parser.parse(file.toFile()).getDocumentElement(), file.getParent().getFileName());
      }
    }
    if (reports.passed == 0 && reports.faults.isEmpty()) {
      reports.faults.add("No test ran. With a part for campaigns, -Dtest must name a campaign.");
    }
    System.out.println("The slowest classes, of which several run at once:");
    reports.times.stream()
        .sorted(Comparator.comparingDouble(Timed::seconds).reversed())
        .limit(SLOWEST_SHOWN)
        .forEach(one -> System.out.printf("%8.1f s  %s%n", one.seconds(), one.name()));
    if (!reports.leftOut.isEmpty()) {
      System.out.printf(
          "%nLeft out, wholly or in part: %d campaigns. '.ci/run AREA' runs" + " them.%n",
          reports.leftOut.size());
      reports.leftOut.forEach(name -> System.out.println("  " + name));
    }
    System.out.println();
    reports.faults.forEach(System.out::println);
    System.out.printf(
        "%d passed, %d failed, %d skipped%n",
        reports.passed, reports.faults.size(), reports.skipped);
    System.exit(reports.faults.isEmpty() ? 0 : 1);
  }

  private void addClass(Element suite, Path step) {
    double seconds = Double.parseDouble(suite.getAttribute("time"));
    times.add(new Timed(seconds, suite.getAttribute("name") + " in " + step));
    List<Element> tests = elements(suite, "testcase");
    if (tests.isEmpty()) {
      addSkip(suite.getAttribute("name"), "The class ran no test.");
    }
    for (Element test : tests) {
      String method = test.getAttribute("name").replaceAll("[(\\[].*", "");
      String name = test.getAttribute("classname") + "#" + method;
      List<Element> skips = elements(test, "skipped");
      List<Element> failures =
          Stream.of("failure", "error").flatMap(kind -> elements(test, kind).stream()).toList();
      if (!failures.isEmpty()) {
        String message = failures.getFirst().getTextContent().strip().replaceAll("\\s+", " ");
        faults.add("Failed: %s: %.600s".formatted(name, message));
      } else if (skips.isEmpty()) {
        passed++;
      } else {
        Element skip = skips.getFirst();
        String reason = skip.getAttribute("message") + "\n" + skip.getTextContent();
        addSkip(name, reason.strip().lines().findFirst().orElse(""));
      }
    }
  }

  private void addSkip(String name, String reason) {
    if (reason.startsWith(LEFT_OUT)) {
      leftOut.add(name.replaceFirst("#.*", ""));
    } else if (expectedSkips.contains(name)) {
      skipped++;
    } else {
      faults.add("Skipped, but not listed in .ci/expected-skips.txt: " + name + ": " + reason);
    }
  }

  private static List<Element> elements(Element parent, String name) {
    NodeList found = parent.getElementsByTagName(name);
    return IntStream.range(0, found.getLength()).mapToObj(i -> (Element) found.item(i)).toList();
  }
}
