package io.conclave.testkit.moves;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * One way to call the programs, as a line for the shell.
 *
 * <p>A file of uses has paragraphs. Each command of a paragraph begins with {@code $}, and runs
 * once alone and once with each line of variables. A line that begins with {@code with} has the
 * variables of the whole paragraph.
 *
 * @param expected {@code SUCCESS} for each command alone, and for the variables in a line that
 *     begins with {@code +}; {@code REFUSAL} for those in a line that begins with {@code !}
 */
record Use(String line, Expected expected) {
  /** The outcome that the newer build must have. */
  enum Expected {
    /** It prints the same as the release, if the use succeeds with the release. */
    AS_BEFORE,
    /** It also succeeds if the use fails with the release. */
    SUCCESS,
    /** It fails, even if the release has ignored the variables. The changelog has the reason. */
    REFUSAL
  }

  static final Path DIRECTORY = Path.of("src/test/resources/uses").toAbsolutePath();

  static List<Use> read(String file) throws IOException {
    List<Use> uses = new ArrayList<>();
    for (String paragraph : Files.readString(DIRECTORY.resolve(file)).split("\n\n", -1)) {
      List<String> lines = paragraph.lines().filter(line -> !line.startsWith("#")).toList();
      String common = String.join("", after("with ", lines).stream().map(Use::exporting).toList());
      for (String command : after("$ ", lines)) {
        uses.add(new Use(common + command, Expected.SUCCESS));
        for (String line : lines) {
          if (!line.startsWith("with ") && !line.startsWith("$ ")) {
            String variables = exporting(line.replaceFirst("^[+!] ", ""));
            uses.add(
                new Use(
                    common + variables + command,
                    switch (line.charAt(0)) {
                      case '+' -> Expected.SUCCESS;
                      case '!' -> Expected.REFUSAL;
                      default -> Expected.AS_BEFORE;
                    }));
          }
        }
      }
    }
    return uses;
  }

  static String exporting(String variables) {
    return "export " + variables + "; ";
  }

  private static List<String> after(String prefix, List<String> lines) {
    return lines.stream()
        .filter(line -> line.startsWith(prefix))
        .map(line -> line.substring(prefix.length()))
        .toList();
  }
}
