package io.conclave.ctl.syntax;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.Root;
import java.util.List;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.OptionSpec;

final class GlobalOptionsTest {
  @Test
  void eachParserTakesEveryGlobalFlagOfTheOther() throws Failure {
    for (OptionSpec flag : Root.allCommands().getCommandSpec().options()) {
      for (String name : flag.names()) {
        if (!name.equals("--hex")) {
          assertEquals(1, Arguments.parse(List.of("doctor", name + "=0")).options().size(), name);
        }
      }
    }
    for (Option option : Command.GLOBAL) {
      assertTrue(Root.accepts(List.of("put", option.dashed() + "=0")), option::dashed);
    }
  }

  @Test
  void aCommandPrintsJsonOrRefusesIt() throws Failure {
    for (String accepted :
        List.of(
            "doctor -w json", "doctor -o json", "set k v -w json", "ls -o json", "top -o json")) {
      Arguments.parse(List.of(accepted.split(" "))).checkFormat();
    }
    for (String refused : List.of("top -w json", "ls -w json", "doctor -w table")) {
      assertThrows(
          Failure.class, Arguments.parse(List.of(refused.split(" ")))::checkFormat, refused);
    }
  }
}
