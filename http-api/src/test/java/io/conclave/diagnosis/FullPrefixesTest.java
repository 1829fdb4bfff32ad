package io.conclave.diagnosis;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertLinesMatch;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.Stamp;
import java.util.List;
import org.junit.jupiter.api.Test;

final class FullPrefixesTest {
  private KeySpace tree = KeySpace.initial(10);

  private void write(String prefix, int length) {
    for (Command command :
        List.of(
            new Command.SetQuota(Bytes.utf8(prefix), 1000),
            new Command.Set(
                KeyPath.of(prefix + "k"),
                Bytes.adopt(new byte[length]),
                false,
                Ttl.PERMANENT,
                false))) {
      tree = tree.apply(command, Stamp.ZERO).after();
    }
  }

  @Test
  void aRefusalCountsForAMinuteAndOnlyRootSeesNames() {
    write("/low/", 100);
    write("/near/", 900);
    write("/refusing/", 2000);
    List<String> findings = FullPrefixes.findings(tree, 59_999, true);
    assertLinesMatch(
        List.of("the prefix /refusing/ .* too full .*", "the prefix /near/ uses 93 % .*"),
        findings);
    assertEquals(findings.subList(1, 2), FullPrefixes.findings(tree, 60_000, true));
    assertEquals(
        List.of("2 prefixes are full or nearly full: run 'conclavectl quota list' as root."),
        FullPrefixes.findings(tree, 0, false));
  }
}
