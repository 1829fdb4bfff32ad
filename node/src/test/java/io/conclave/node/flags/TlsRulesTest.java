package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.node.log.CapturedLog;
import io.conclave.persistence.backup.ClusterOrigin;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TlsRulesTest {
  @ParameterizedTest
  @CsvSource({
    "--debug, false, false, true, true, false",
    "--debug, false, true, true, true, false",
    "--debug, true, false, true, true, true",
    "--debug, true, true, true, true, false",
    "--peer-client-cert-auth=false, false, false, true, true, false",
    "--conventions=etcd2, true, false, false, false, false",
    "--conventions=etcd3, false, false, true, true, true",
    "--enable-v2=false, false, true, true, true, true",
    "--peer-skip-client-san-verification, true, false, true, false, true"
  })
  void theRulesOfEtcd3ApplyUnlessEtcd2IsChosen(
      String flag,
      boolean fromEtcd3,
      boolean old,
      boolean demands,
      boolean checksAddress,
      boolean users)
      throws StartRefused {
    List<String> flags = List.of("--peer-trusted-ca-file=ca", "--client-cert-auth", flag);
    FlagValues values =
        ((CommandLine.Request.Start) CommandLine.read(flags, Map.of(), new CapturedLog().log()))
            .values()
            .forOrigin(new ClusterOrigin(fromEtcd3, old));
    assertEquals(new TlsRules(demands, false, checksAddress), TlsRules.of(TlsSide.PEER, values));
    assertEquals(new TlsRules(true, users, false), TlsRules.of(TlsSide.CLIENT, values));
  }
}
