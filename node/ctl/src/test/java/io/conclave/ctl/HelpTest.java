package io.conclave.ctl;

import static io.conclave.ctl.CtlOutput.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.v3.Root;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class HelpTest {
  @Test
  void theHelpBeginsWithTheEverydayCommandsAndListsAllOthers() {
    String help = CtlOutput.run(0, "--help");
    List<String> listed =
        help.lines()
            .filter(line -> line.matches("  [a-z].*"))
            .map(line -> line.split(" +", -1)[1])
            .toList();
    assertEquals(List.of("put", "get", "ls", "del"), listed.subList(0, 4));
    Root.includedNames().forEach(name -> assertContains(help, "\n  " + name + " "));
    for (Command command : Command.values()) {
      if (command.isForOperators()) {
        assertContains(help, "\n  " + command.words().split(" ", -1)[0] + " ");
      }
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"help", "check --help", "completion bash", "completion fish"})
  void noCommandIsOfferedThatOnlyFails(String line) {
    for (String api : List.of("", "2")) {
      if (api.isEmpty() || !line.startsWith("check")) {
        String text = CtlOutput.run(0, Map.of("ETCDCTL_API", api), List.of(line.split(" ")));
        assertFalse(text.matches("(?s).*(make-mirror|migrate|downgrade|datascale).*"), text);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "'', histroy /a,       mean history?",
    "3,  docter,           mean doctor?",
    "2,  histroy /a,       mean history?",
    "'', delete /a,        mean del?",
    "'', gte /a,           mean get?",
    "'', status,           mean doctor?",
    "'', export /a,        mean dump?",
    "'', help lokc,        mean lock?",
    "'', member lsit,      mean list?",
    "2,  user delete u,    mean user remove?",
    "'', get --prefx /a,   mean --prefix?",
    "'', set --tll 5 /a 1, mean --ttl?",
    "2,  put /a 1,         ETCDCTL_API is 2"
  })
  void aTypoGetsASuggestion(String api, String line, String advice) {
    assertContains(CtlOutput.run(1, Map.of("ETCDCTL_API", api), List.of(line.split(" "))), advice);
  }
}
