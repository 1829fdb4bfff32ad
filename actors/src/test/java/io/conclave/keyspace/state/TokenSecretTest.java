package io.conclave.keyspace.state;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AuthChange;
import io.conclave.auth.TokenSecret;
import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How a new, an upgraded and a restored cluster get the secret of their tokens. */
final class TokenSecretTest {
  private static final int NEW = CommandVersion.TOKEN_SECRET.number;
  private static final Stamp NOW = new Stamp(10, 50_000);
  private static final Bytes KEY = Bytes.utf8("key");
  private static final Membership FOUNDERS = Membership.of(List.of(member(1), member(2)));

  private KeySpace tree = KeySpace.initial(10);

  private static Membership.Member member(int id) {
    return new Membership.Member(new MemberId(id), "m" + id, List.of("http://m:" + id), false);
  }

  @BeforeEach
  void foundWithAUser() {
    KeySpaceBatch batch = tree.batch();
    batch.applyBootstrap(FOUNDERS, NOW);
    tree = batch.seal();
    apply(new Command.ChangeAuth(new AuthChange.SetPassword(Bytes.utf8("root"), KEY, true)));
  }

  @Test
  void aNewClusterNeverSignsWithoutItsFirstKey() {
    start(1, NEW);
    assertEquals(TokenSecret.NONE, tree.tokenSecret());
    start(2, NEW);
    assertTrue(tree.wantsTokenSecret());
    long index = tree.index();

    apply(new Command.SetTokenSecret(KEY));
    apply(new Command.SetTokenSecret(Bytes.utf8("later")));

    assertEquals(new TokenSecret(KEY, 0), tree.tokenSecret());
    assertEquals(index, tree.index());
    assertFalse(tree.wantsTokenSecret());
    assertFalse(CommandCodec.isClientWrite(CommandCodec.encode(new Command.SetTokenSecret(KEY))));
  }

  @Test
  void anUpgradeRecordsWhenTheOldSignatureEnds() {
    start(1, NEW - 1);
    start(2, NEW - 1);
    start(1, NEW);
    assertFalse(tree.wantsTokenSecret());
    assertEquals(TokenSecret.KEYLESS, tree.tokenSecret());
    start(2, NEW);
    assertEquals(TokenSecret.KEYLESS, tree.tokenSecret());

    apply(new Command.SetTokenSecret(KEY));

    assertEquals(new TokenSecret(KEY, NOW.wallTime() + 2000), tree.tokenSecret());
  }

  @Test
  void neitherABackupNorARestoredClusterHasTheSecret() {
    start(1, NEW);
    start(2, NEW);
    apply(new Command.SetTokenSecret(KEY));
    assertEquals(KEY, tree.tokenSecret().key());
    assertEquals(TokenSecret.NONE, tree.exported().cluster().tokenSecret());
    for (KeySpace source : List.of(tree, tree.exported())) {
      tree = source.restoredFor(FOUNDERS, Jump.NONE);
      for (int id = 1; id <= 2; id++) {
        start(id, NEW);
        assertEquals(TokenSecret.NONE, tree.tokenSecret());
      }
      assertTrue(tree.wantsTokenSecret());
    }
  }

  private void start(int id, int version) {
    apply(new Command.Publish(new MemberId(id), "m" + id, List.of("http://c"), version));
  }

  private void apply(Command command) {
    tree = tree.apply(command, NOW).after();
  }
}
