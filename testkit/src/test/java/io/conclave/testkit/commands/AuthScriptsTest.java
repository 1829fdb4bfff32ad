package io.conclave.testkit.commands;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.junit.ConclaveCluster;
import io.conclave.testkit.commands.Etcdctl.Outcome;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Scripts set up the role guest before and after authentication is enabled. */
@Tag("slow")
final class AuthScriptsTest {
  private static final String GRANT = "role grant guest --path /public/* --read";
  private static final String REVOKE = "role revoke guest --path /* --readwrite";

  private final ConclaveCluster store =
      ConclaveCluster.builder().withAdditionalArgs("--bcrypt-cost=4").start();

  @BeforeEach
  void fillStore() throws Exception {
    for (String step : List.of("put /public/a v", "put /secret s")) {
      assertEquals(0, run("", step).status(), step);
    }
    succeed("2", "user add root:pw");
  }

  @AfterEach
  void stopStore() {
    store.close();
  }

  @Test
  @Tag("gate")
  void onlyAGrantOfV2OpensKeysAfterAuthEnable() throws Exception {
    succeed("", "auth enable");
    for (String api : List.of("", "2")) {
      Outcome revoked = run(api, "-u root:pw role revoke guest --path /* --write");
      assertEquals(0, revoked.status(), revoked::err);
      assertTrue(revoked.err().contains("role grant guest"), revoked::err);
      assertEquals(1, run(api, GRANT).status());
      fail(api, "role grant other --path /* --read");
      assertAnonymousAccess(false);
      succeed(api, GRANT, REVOKE, REVOKE);
      fail(api, GRANT, "role revoke guest --path /mistyped/* --read");
      assertAnonymousAccess(true);
      succeed(api, "role remove guest", "role remove guest");
    }
    succeed("3", "role revoke-permission guest / --prefix", "role delete guest");
    fail("3", "role grant-permission guest read / --prefix", "role delete other");
    succeed("3", "role add guest");
    succeed("2", GRANT);
    assertAnonymousAccess(false);
  }

  @Test
  void aGuestThatWasRestrictedBeforeAuthEnableOfV2StaysPublic() throws Exception {
    succeed("2", "role add guest", GRANT, "auth enable");
    assertAnonymousAccess(true);
  }

  @Test
  void aGuestDoesNotKeepTheStoreOpenAfterThePlainAuthEnable() throws Exception {
    succeed("", "role add guest", "role grant guest --path /s* --readwrite", "auth enable");
    assertAnonymousAccess(false);
  }

  @Test
  void aSetUpOfV2KeepsItsErrorsAndItsDefaultGuestIsClosedLater() throws Exception {
    succeed("2", "auth enable", "role remove guest");
    fail("2", GRANT, REVOKE, "role remove guest");
    succeed("2", "auth disable", "auth enable", "auth disable");
    succeed("", "auth enable");
    assertAnonymousAccess(false);
  }

  @Test
  void theStepsOfTheManualOpenAllKeysToV3OnPurpose() throws Exception {
    succeed("2", "auth enable");
    assertEquals(1, run("3", "get /secret").status());
    succeed(
        "",
        "role grant-permission guest readwrite '' --prefix",
        "role revoke-permission guest / --prefix");
    assertEquals(0, run("3", "put /secret anonymous").status());
    assertEquals(0, run("2", "set /secret anonymous").status());
  }

  private void assertAnonymousAccess(boolean readsPublicKey) throws Exception {
    for (String api : List.of("2", "3")) {
      assertEquals(readsPublicKey, run(api, "get /public/a").status() == 0, api);
    }
    assertEquals(1, run("3", "get /secret").status());
    assertEquals(1, run("3", "put /public/a w").status());
  }

  private void succeed(String api, String... steps) throws Exception {
    expect(0, api, steps);
  }

  private void fail(String api, String... steps) throws Exception {
    expect(1, api, steps);
  }

  private void expect(int status, String api, String... steps) throws Exception {
    for (String step : steps) {
      Outcome outcome = run(api, "-u root:pw " + step);
      assertEquals(status, outcome.status(), () -> api + " " + step + ": " + outcome);
    }
  }

  private Outcome run(String api, String command) throws Exception {
    return Etcdctl.ours(
        Map.of(
            "ETCDCTL_API", api, "ETCDCTL_ENDPOINTS", store.member(0).clientEndpoint().toString()),
        "",
        SideBySide.words("--total-timeout 60s --timeout 60s " + command));
  }
}
