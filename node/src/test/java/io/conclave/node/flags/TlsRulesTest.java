package io.conclave.node.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.node.flags.TlsRules.WrongAddress;
import io.conclave.node.log.CapturedLog;
import io.conclave.persistence.backup.ClusterOrigin;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class TlsRulesTest {
  private static FlagValues values(String flag, Map<String, String> variables) throws StartRefused {
    List<String> flags = List.of("--peer-trusted-ca-file=ca", "--client-cert-auth", flag);
    return ((CommandLine.Request.Start) CommandLine.read(flags, variables, new CapturedLog().log()))
        .values();
  }

  @ParameterizedTest
  @CsvSource({
    "--debug, false, false, false, ADMIT, false",
    "--hold-version, false, false, false, ADMIT, false",
    "--ui=off, false, false, false, ADMIT, false",
    "--peer-client-cert-auth, false, false, true, ADMIT, false",
    "--debug, true, false, true, REFUSE, true",
    "--conventions=etcd2, true, false, false, ADMIT, false",
    "--conventions=etcd3, false, false, true, REFUSE, true",
    "--debug, true, true, true, WARN, false",
    "--pre-vote, false, false, true, REFUSE, false",
    "--v2-deprecation=write-only, false, false, true, REFUSE, false",
    "--quota-backend-bytes=1, false, true, true, WARN, false",
    "--enable-v2=false, false, true, true, WARN, true",
    "--peer-skip-client-san-verification, true, false, true, ADMIT, true",
    "--experimental-peer-skip-client-san-verification=false, false, true, true, REFUSE, false"
  })
  void flagsAndOriginSelectTheRules(
      String flag,
      boolean fromEtcd3,
      boolean old,
      boolean demands,
      WrongAddress wrong,
      boolean users)
      throws StartRefused {
    var origin = new ClusterOrigin(fromEtcd3, old);
    FlagValues values = values(flag, Map.of());
    TlsRules peers = TlsRules.of(TlsSide.PEER, values, origin);
    assertEquals(demands, peers.demandsCertificate());
    assertEquals(wrong, peers.wrongAddress());
    assertEquals(users, TlsRules.of(TlsSide.CLIENT, values, origin).clientCertUsers());
  }

  @Test
  void aVariableOfEtcd3SelectsOnlyItsTlsRules() throws StartRefused {
    FlagValues values = values("--debug", Map.of("ETCD_PRE_VOTE", "true"));
    assertTrue(TlsRules.of(TlsSide.PEER, values, ClusterOrigin.NEW).demandsCertificate());
    assertEquals("capnslog", values.text(Flag.LOGGER));
  }
}
