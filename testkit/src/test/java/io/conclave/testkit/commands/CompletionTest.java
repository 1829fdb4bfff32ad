package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.conclave.junit.ConclaveCluster;
import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import io.conclave.testkit.process.LaunchCommand;
import io.conclave.testkit.process.ShellScript;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs the completion of bash against a member without v2. */
@Tag("campaign")
@Needs(Program.BASH)
final class CompletionTest {
  /** The wrapper gives the command more time than a user at the prompt would wait. */
  private static final String COMPLETE =
      """
      . ./completion
      ctl() { "$PROGRAM" "${@/#2s/60s}"; }
      COMP_LINE="ctl $0" COMP_WORDS=(ctl) COMP_WORDBREAKS=':='
      COMP_POINT=${#COMP_LINE}
      _conclavectl
      echo "${COMPREPLY[*]}"
      """;

  @TempDir private static Path home;
  private static ConclaveCluster store;

  @BeforeAll
  static void fillStore() throws Exception {
    store = ConclaveCluster.builder().withAdditionalArgs("--enable-v2=false").start();
    for (String key : List.of("/shop/db", "/shop/web-1/a", "/shop/h:1", "/odd/$(>ran)", "plain")) {
      Etcdctl.expect(0, "--endpoints", endpoint(), "--command-timeout=60s", "put", key, "v");
    }
    Files.writeString(home.resolve("completion"), Etcdctl.expect(0, "completion", "bash"));
    Files.createFile(home.resolve("prod-1.yaml"));
  }

  @AfterAll
  static void stopStore() {
    store.close();
  }

  private static String endpoint() {
    return store.member(0).clientEndpoint().toString();
  }

  @ParameterizedTest
  @CsvSource({
    "us,                              user",
    "'member ',                       add list promote remove set switch update",
    "--endpoints http://a:1 set --tt, --ttl",
    "get --pref,                      --prefix",
    "'get --limit ',                  ''",
    "load prod-,                      prod-1.yaml",
    "snapshot restore pr,             prod-1.yaml",
    "get --cacert prod-,              prod-1.yaml",
    "get --cacert=pr,                 prod-1.yaml",
    "--endpoints URL get /s,          /shop/",
    "--endpoints=URL del /shop/web-,  /shop/web-1/",
    "--endpoints URL undo /shop/h:,   1",
    "--endpoints URL get p,           plain",
    "--endpoints URL get /odd/,       /odd/\\$\\(\\>ran\\)",
    "--endpoints URL get /tm,         ''"
  })
  void bashOffers(String typed, String offers) throws Exception {
    List<String> words =
        List.of("-c", "exec bash -c \"$0\" \"$1\"", COMPLETE, typed.replace("URL", endpoint()));
    var variables = Map.of("PROGRAM", LaunchCommand.conclavectl().toString());
    assertEquals(offers, ShellScript.run(words, home, variables).output().strip());
    assertFalse(Files.exists(home.resolve("ran")));
  }
}
