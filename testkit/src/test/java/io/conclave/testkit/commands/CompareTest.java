package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.junit.Member;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
@Tag("gate")
class CompareTest {
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void everyDifferenceIsListedOnce(boolean secondHasV2) throws Exception {
    try (var a = ConclaveCluster.builder().withPrefix("a").start();
        var b =
            ConclaveCluster.builder()
                .withPrefix("b")
                .withAdditionalArgs("--enable-v2=" + secondHasV2)
                .start()) {
      Member first = a.member(0);
      Member second = b.member(0);
      for (Member member : List.of(first, second)) {
        for (int i = 0; i < 20; i++) {
          run(member, "put key" + i, "same");
        }
      }
      String compare = "compare " + first.clientEndpoint() + " " + second.clientEndpoint();
      assertEquals(new Outcome(0, "the same: 21 entries\n", ""), run(first, compare, ""));
      for (Member member : List.of(first, second)) {
        for (String key : List.of("/listed", "/_hidden", "key9", "only-" + member.name())) {
          run(member, "put " + key, member.name());
        }
        run(member, "put /binary", member == first ? "\u00fe" : "\u00ff");
        run(member, "role add app", "");
        run(member, "role grant-permission app read " + member.name() + " z", "");
      }
      run(
          first,
          "put key1 --lease " + run(first, "lease grant 900", "").out().split(" ", -1)[1],
          "same");
      run(first, "role add one", "");
      Outcome different = run(first, compare, "");
      assertTrue(different.out().contains("role one: only in the first cluster"), different::out);
      assertEquals(5, different.status(), different::err);
      assertEquals(
          List.of(
              "/_hidden",
              "/binary",
              "/listed",
              "key1",
              "key9",
              "only-a0",
              "only-b0",
              "role app",
              "role one"),
          different
              .out()
              .lines()
              .filter(line -> line.contains(":"))
              .map(line -> line.split(":", -1)[0])
              .sorted()
              .toList());
    }
  }

  private static Outcome run(Member member, String command, String input) throws Exception {
    return Etcdctl.ours(
        Map.of("ETCDCTL_API", "3", "ETCDCTL_ENDPOINTS", member.clientEndpoint().toString()),
        input,
        SideBySide.words("--total-timeout 60s --timeout 60s " + command));
  }
}
