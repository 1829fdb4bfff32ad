package io.conclave.ctl.v3;

import static io.conclave.ctl.CtlOutput.assertContains;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.ctl.CtlOutput;
import io.conclave.ctl.members.ScriptedMember;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.RangeResponse;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The command is found as etcdctl 3 finds it. */
final class FlagBeforeCommandTest {
  @ParameterizedTest
  @CsvSource({
    "--data-dir d snapshot restore f, snapshot restore --data-dir d f",
    "--data-dir get snapshot restore f, snapshot restore --data-dir get f",
    "member --peer-urls u add m, member add --peer-urls u m",
    "--prefix --keys-only=true get /, get --prefix --keys-only=true /",
    "--hex -wjson --rev 3 get put, get --hex -wjson --rev 3 put",
    "--rev=1 end --cluster hash, end hash --rev=1 --cluster",
    "--rev=1 watch k -- get, watch --rev=1 k -- get",
    "--prefix get /, --prefix get /",
    "--rev=1 -- get k, --rev=1 -- get k"
  })
  void theNameOfTheCommandMovesToTheFront(String line, String moved) {
    assertEquals(words(moved), Root.withCommandFirst(words(line)));
  }

  @Test
  void theFlagIsObeyedBesideAVariable() throws IOException {
    try (var member = new ScriptedMember()) {
      member.thenRespond(new RangeResponse().kvs(List.of(new KeyValue().key("k").value("v"))));
      var variables = Map.of("ETCDCTL_ENDPOINTS", member.url());
      assertEquals(
          "v", CtlOutput.run(0, variables, words("--limit 1 --print-value-only=1 get k")).strip());
    }
  }

  @Test
  void aSwitchThatHidesItsCommandIsExplained() {
    assertContains(
        CtlOutput.run(1, Map.of("ETCDCTL_API", "3"), words("--prefix get /")),
        "unknown flag: --prefix",
        "put it after");
  }

  private static List<String> words(String line) {
    return List.of(line.split(" "));
  }
}
