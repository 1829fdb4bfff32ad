import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.parsers.ParserConfigurationException;
import org.w3c.dom.Element;
import org.w3c.dom.NodeList;
import org.xml.sax.SAXException;

/**
 * Counts the tests in Surefire's reports. Exits with 1 if a test failed, if one was skipped
 * unexpectedly, or if none ran.
 *
 * <p>The arguments are the directory of the reports and the list of expected skips.
 */
final class Reports {
  private final List<String> expectedSkips;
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
        reports.addClass(parser.parse(file.toFile()).getDocumentElement());
      }
    }
    if (reports.passed == 0 && reports.faults.isEmpty()) {
      reports.faults.add("No test ran. A class that -Dtest names must belong to a chosen part.");
    }
    reports.faults.forEach(System.out::println);
    System.out.printf(
        "%d passed, %d failed, %d skipped%n",
        reports.passed, reports.faults.size(), reports.skipped);
    System.exit(reports.faults.isEmpty() ? 0 : 1);
  }

  private void addClass(Element suite) {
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
    if (expectedSkips.contains(name)) {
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
