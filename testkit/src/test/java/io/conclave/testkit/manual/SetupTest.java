package io.conclave.testkit.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The files that {@code conclave-setup} writes, and its refusals. No member is started. */
@Tag("gate")
@Needs(Program.ANY_OPENSSL)
final class SetupTest {
  private static final String CREATE =
      "conclave-setup create prod --member m1=10.0.0.1 --member m2=db.example.com:3379"
          + " --member m3=fd00::3 --client shop";

  @TempDir private static Path template;
  @TempDir private Path home;

  @BeforeAll
  static void createAndRevoke() throws Exception {
    new ScriptDirectory(template)
        .run(CREATE + " --client gone; cp -Rp prod/ca old-ca; conclave-setup revoke prod gone");
  }

  private ScriptDirectory copy() throws Exception {
    var directory = new ScriptDirectory(home);
    directory.run("cp -Rp '" + template + "'/it*/. .");
    return directory;
  }

  @Test
  void aMemberGetsOnlyItsOwnKeysAndNobodyElseMayReadThem() throws Exception {
    ScriptDirectory directory = copy();
    assertEquals(
        "./clients/m2.key\n./peers/m2.key\n",
        directory.run("cd prod/members/m2; grep -rl PRIVATE . | sort"));
    assertEquals("", directory.run("find prod/members prod/clients -perm -040 -o -perm -004"));
    assertNotEquals(
        directory.text("prod/members/m2/clients/ca.crt"),
        directory.text("prod/members/m2/peers/ca.crt"));
    List<String> settings = directory.text("prod/members/m2/member.env").lines().toList();
    assertTrue(settings.contains("ETCD_LISTEN_PEER_URLS=https://0.0.0.0:3380"), settings::toString);
    assertTrue(
        settings.contains(
            "ETCD_INITIAL_CLUSTER=m1=https://10.0.0.1:2380,m2=https://db.example.com:3380,"
                + "m3=https://[fd00::3]:2380"),
        settings::toString);
  }

  @Test
  void aClientsVariablesWorkAnywhereAndDropAnotherUsersPassword() throws Exception {
    ScriptDirectory directory = copy();
    String output =
        directory.run(
            """
            conclave-setup renew prod shop >/dev/null
            export ETCDCTL_USER=root:secret
            . prod/clients/shop/env
            cd /
            echo "${ETCDCTL_USER-none}"
            cat "$ETCDCTL_KEY"
            """);
    assertEquals("none\n" + directory.text("prod/clients/shop/shop.key"), output);
  }

  @Test
  @Needs(Program.BASH)
  void bashFindsAClientsDirectoryAfterAMove() throws Exception {
    ScriptDirectory directory = copy();
    assertEquals(
        directory.text("prod/clients/shop/shop.crt"),
        directory.run("mv prod/clients/shop .; bash -c '. shop/env; cd /; cat \"$ETCDCTL_CERT\"'"));
  }

  @Test
  void aRepeatedCommandChangesNothingButRestoresLostFiles() throws Exception {
    var directory = new ScriptDirectory(home);
    directory.run(CREATE);
    Map<Path, String> first = directory.content();
    directory.run("rm -r prod/members/m1; " + CREATE + "; conclave-setup add prod --client shop");
    assertEquals(first, directory.content());
  }

  @Test
  void renewingEverythingKeepsTheKeysAndLeavesOutWhatIsRevoked() throws Exception {
    ScriptDirectory directory = copy();
    X509Certificate gone = directory.certificate("prod/clients/gone/gone.crt");
    X509Certificate before = directory.certificate("prod/members/m1/peers/m1.crt");
    directory.run("conclave-setup renew prod --days 700");
    X509Certificate after = directory.certificate("prod/members/m1/peers/m1.crt");
    assertTrue(after.getNotAfter().toInstant().isAfter(before.getNotAfter().toInstant()));
    assertEquals(before.getPublicKey(), after.getPublicKey());
    assertEquals(gone, directory.certificate("prod/ca/clients/gone.crt"));
    assertTrue(directory.isRevoked(gone, "prod/members/m3/clients/revoked.crl"));

    String list = directory.run("rm prod/ca/*/ca.key; conclave-setup list prod | tr -s ' '");
    String day = after.getNotAfter().toInstant().toString().substring(0, 10);
    assertTrue(list.contains("\nm1 member " + day + " valid\n"), list);
    assertTrue(list.matches("(?s).*\ngone client \\S+ revoked\n.*"), list);
  }

  @Test
  void aReplacedMemberIsRevokedInBothListsAndHasNewKeys() throws Exception {
    ScriptDirectory directory = copy();
    directory.run("cp -R prod/members/m1 leaked; conclave-setup replace prod m1");
    for (String authority : List.of("clients", "peers")) {
      X509Certificate old = directory.certificate("leaked/" + authority + "/m1.crt");
      X509Certificate now = directory.certificate("prod/members/m1/" + authority + "/m1.crt");
      String list = "prod/members/m2/" + authority + "/revoked.crl";
      assertNotEquals(old.getPublicKey(), now.getPublicKey());
      assertTrue(directory.isRevoked(old, list));
      assertFalse(directory.isRevoked(now, list));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          create new --client shop                                  | at least one --member
          create new --member a                                     | needs NAME=ADDRESS
          create new --member a=10.0.0.1 --member root=10.0.0.2     | must not be named root
          create new --member a=10.0.0.1 --client a                 | already taken by a member
          create new --member a=10.0.0.1 --client Root              | already taken by a client
          create new --member a=10.0.0.1 --client ca                | belongs to the files
          create new --member a=10.0.0.1 --client ../b              | no valid name
          create new --member a=10.0.0.1 --client 'b c'             | no valid name
          create new --member a=10.0.0.1 --client -b                | no valid name
          create new --member a=10.0.0.1 --days 0                   | --days must be
          create new --member a=10.0.0.1 --member b=10.0.0.256      | IP address of b is invalid
          create new --member a=10.0.0.1 --member b=10.0.0.1:2381   | would share a port
          create new --member a=10.0.0.1 --member b=localhost       | has a loopback address
          create new --member a=0.0.0.0                             | at which the others reach it
          create new --member a=https://10.0.0.1                    | without a scheme
          create new --member a=10.0.0.1:65534                      | The port of a
          create new --member 'a=b;c'                               | no host name
          create . --member a=10.0.0.1                              | is not empty
          create prod --member m4=10.0.0.4                          | already has a set-up
          create prod --member m1=10.0.0.1 --client gone            | gone is revoked
          add new --client b                                        | is no directory
          add prod --client new --member m1=10.0.0.9                | already taken by a member
          add prod --client new --member m4=1:2:3                   | IP address of m4 is invalid
          add prod --member shop=10.0.0.4                           | already taken by a client
          add prod --client gone                                    | gone is revoked
          renew prod shop gone                                      | gone is revoked
          renew prod shop nobody                                    | no member or client nobody
          revoke prod                                               | needs the name
          revoke prod shop root                                     | The operator needs root
          revoke prod m1 m2 m3                                      | No member would remain
          revoke prod shop --days 1                                 | does not take '--days'
          run prod shop                                             | shop is a client
          start prod                                                | no member's directory
          install prod/clients/shop                                 | no member's directory
          """)
  void aWrongCommandChangesNothing(String arguments, String reason) throws Exception {
    copy().assertRefused("conclave-setup " + arguments, reason);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          rm prod/ca/peers/ca.key                  | ca.key is missing
          rm prod/ca/peers/revoked.index           | revoked.index is missing
          rm prod/ca/peers/revoked.crl             | revoked.crl is missing
          rm -r prod/ca/peers                      | peers/ca.crt is missing
          rm prod/ca/peers/m2.key                  | m2.key is missing
          cp prod/ca/clients/m2.key prod/ca/peers  | is not the key of m2.crt
          cp -Rp prod/ca c; conclave-setup renew prod shop; rm -r prod/ca; mv c prod/ca | is older than
          rm prod/ca/root-password                 | root-password is missing
          rm -r prod/ca                            | lacks ca/names
          echo x >>prod/ca/names                   | names is damaged
          rm -r prod/ca; mv old-ca prod/ca         | lacks the revocation
          cp old-ca/clients/ca.crt prod/members/m1/peers | different CAs
          mkdir prod/members/m4                    | does not list
          mkdir prod/.lock                         | Another run
          """)
  void anIncompleteSetupIsRefused(String damage, String reason) throws Exception {
    ScriptDirectory directory = copy();
    directory.run(damage);
    directory.assertRefused("conclave-setup replace prod shop m1", reason);
  }
}
