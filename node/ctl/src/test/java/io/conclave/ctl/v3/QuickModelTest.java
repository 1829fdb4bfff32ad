package io.conclave.ctl.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.process.BriefCommands;
import io.conclave.ctl.v3.command.ModelTable;
import io.conclave.ctl.v3.command.QuickModel;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Compares the model from the table with the one from the annotations. */
final class QuickModelTest {
  private static final QuickModel MODEL = new QuickModel(Root.modelTable());
  private static final List<String> VALUES =
      List.of("a", "5", "3s", "true", "-1", "-", "--", "", "${sys:user.name}", "get", "a,b", "-x");

  private static Optional<ParseResult> quick(List<String> words) {
    return MODEL.parse(new Root(null, words), "conclavectl", words, flag -> false);
  }

  private static List<String> meaning(ParseResult parsed) {
    List<String> meaning = new ArrayList<>();
    for (CommandLine line : parsed.asCommandLineList()) {
      meaning.add(line.getCommandSpec().qualifiedName() + line.getCommand().getClass());
      for (ArgSpec each : line.getParseResult().matchedArgs()) {
        String name = each instanceof OptionSpec option ? option.longestName() : "";
        meaning.add(name + "=" + each.getValue());
      }
    }
    return meaning;
  }

  @Test
  void everyLineThatTheTableAcceptsMeansTheSameWithTheAnnotations() {
    var random = new SplittableRandom(1);
    List<String> groups =
        BriefCommands.NAMES.stream().filter(Root.COMMANDS::contains).sorted().toList();
    CommandLine all = new Root(null, List.of()).commandLine(groups);
    int accepted = 0;
    for (int round = 0; round < 400; round++) {
      List<String> words = new ArrayList<>();
      for (CommandLine line = all; ; ) {
        List<OptionSpec> options = line.getCommandSpec().options();
        for (int flags = random.nextInt(line.getParent() == null ? 2 : 3); flags > 0; flags--) {
          OptionSpec option = options.get(random.nextInt(options.size()));
          String name = option.names()[random.nextInt(option.names().length)];
          String value = VALUES.get(random.nextInt(VALUES.size()));
          if (random.nextInt(4) == 0) {
            words.add(name + "=" + value);
          } else {
            words.addAll(option.arity().max() == 0 ? List.of(name) : List.of(name, value));
          }
        }
        List<String> names = List.copyOf(line.getSubcommands().keySet());
        if (names.isEmpty()) {
          break;
        }
        words.add(names.get(random.nextInt(names.size())));
        line = line.getSubcommands().get(words.getLast());
      }
      for (int arguments = random.nextInt(3); arguments > 0; arguments--) {
        words.add(VALUES.get(random.nextInt(VALUES.size())));
      }
      Optional<ParseResult> parsed = quick(words);
      if (parsed.isPresent()) {
        accepted++;
        ParseResult expected =
            new Root(null, words).commandLine(words).parseArgs(words.toArray(String[]::new));
        assertEquals(meaning(expected), meaning(parsed.get()), words.toString());
      }
    }
    assertTrue(accepted > 100, accepted + " lines");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "get a --prefix -w json",
        "--endpoints=a,b --endpoints c --dial-timeout 2s put a b --lease 7",
        "endpoint --cluster health",
        "member list -wtable"
      })
  void commonLinesNeedNoAnnotations(String line) {
    assertTrue(quick(List.of(line.split(" "))).isPresent());
  }

  @ParameterizedTest
  @ValueSource(strings = {"get --help", "-h get a", "endpoint", "get --nosuch", "txn", "ge a"})
  void helpErrorsAndOtherCommandsAreLeftToTheAnnotations(String line) {
    assertEquals(Optional.empty(), quick(List.of(line.split(" "))));
  }

  @Test
  void theTableRefusesAnAttributeThatItCannotExpress() {
    final class WithSplit {
      @CommandLine.Option(names = "--list", split = ",")
      @SuppressWarnings("UnusedVariable") // only its annotation matters
      List<String> list = List.of();
    }
    assertThrows(IllegalArgumentException.class, () -> ModelTable.of(WithSplit.class, List.of()));
  }
}
