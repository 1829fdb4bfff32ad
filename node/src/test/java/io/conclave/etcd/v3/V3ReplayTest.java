package io.conclave.etcd.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.Role;
import io.conclave.auth.User;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.etcd.v3.AuthRecords.UserRecord;
import io.conclave.keyspace.state.KeySpaceImport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Log entries that {@code KilledEtcdTest} can't obtain from etcd 3.4 with one client. */
final class V3ReplayTest {
  private static final Bytes PUT = field(4, text(1, "key"));
  private static final Bytes ADD_ROLE = field(1200, text(1, "one"));
  private static final Bytes DELETE_ROLE = field(1201, text(1, "one"));

  private final AuthRecords auth = new AuthRecords();
  private int minor;
  private KeySpaceImport store;

  @BeforeEach
  void beginWithAuthentication(@TempDir Path scratch) {
    store = new KeySpaceImport(0, new FileValue.Scratch(scratch));
    store.advanceTo(1);
    auth.users.put(User.ROOT, new UserRecord(Bytes.EMPTY, List.of(Role.ROOT), false, Bytes.EMPTY));
    auth.isEnabled = true;
    auth.revision = 10;
  }

  @Test
  void aWriteThatWasAuthenticatedBeforeAChangeOfRolesIsRejected() throws IOException {
    replay(false, byRoot(10, ADD_ROLE), byRoot(10, PUT), byRoot(11, PUT));
    assertEquals(2, store.revision());
  }

  @Test
  void changesThatAnOldDatabaseHasAlreadyDoNotMakeLaterWritesStale() throws IOException {
    replay(true, byRoot(8, ADD_ROLE), byRoot(9, DELETE_ROLE), byRoot(10, PUT));
    assertEquals(2, store.revision());
  }

  @Test
  void etcd35LogsTheHashOfAPassword() throws IOException {
    Bytes hash = Bytes.utf8("$2a$04$" + "b".repeat(53));
    String base64 = Base64.getEncoder().encodeToString(hash.toArray());
    replay(
        false,
        byRoot(10, field(1100, text(1, "ann"), text(4, base64))),
        byRoot(11, field(1103, text(1, "root"), text(3, base64))),
        byRoot(12, field(1100, text(1, "bob"), text(4, "not base64"))));
    assertEquals(List.of(hash, hash), auth.users.values().stream().map(UserRecord::hash).toList());
  }

  @Test
  void nothingIsWrittenWhileTheStoreIsMarkedAsCorrupt() throws IOException {
    Bytes raise = field(10, number(1, 1), number(2, 7), number(3, 2));
    Bytes disarm = field(10, number(1, 2), number(2, 7), number(3, 2));
    replay(false, raise, byRoot(10, PUT), disarm, byRoot(10, PUT));
    assertEquals(2, store.revision());
  }

  @Test
  void checkpointsAndClusterRequestsChangeNothing() throws IOException {
    Bytes checkpoint = field(11, field(1, number(1, 5), number(2, 30)));
    replay(false, checkpoint, field(1300, text(1, "3.6.0")), field(9900), Bytes.EMPTY);
    assertEquals(1, store.revision());
    assertEquals(10, auth.revision);
  }

  @Test
  void ourLimitsDoNotApplyToWhatEtcdHasAccepted() throws IOException {
    Bytes read = field(2, field(1, text(1, "key")));
    Bytes put = field(2, field(2, text(1, "/a".repeat(200))));
    replay(false, byRoot(10, field(6, Bytes.join(Collections.nCopies(30_000, read)), put)));
    assertEquals(2, store.revision());
  }

  @Test
  void theVersionDecidesOnANestedWriteWithoutPermission() throws IOException {
    minor = 7;
    replay(false, byAnn(nestedPut(1)), byRoot(10, nestedPut(1)));
    assertEquals(2, store.revision());
    minor = 3;
    replay(true, byAnn(nestedPut(1)));
    assertEquals(3, store.revision());
  }

  @Test
  void aWriteWhoseOutcomeDependsOnThePatchReleaseIsAnError() throws IOException {
    Bytes deletesNothing = field(6, field(2, field(4, field(2, field(3, text(1, "absent"))))));
    for (int undecided : List.of(0, 4, 5, 6)) {
      minor = undecided;
      replay(false, byAnn(deletesNothing), byAnn(PUT));
      assertThrows(IOException.class, () -> replay(false, byAnn(nestedPut(1))));
    }
  }

  @Test
  void aChangeWithoutPermissionDuringAnAlarmIsNotGuessed() throws IOException {
    Bytes noSpace = field(10, number(1, 1), number(2, 7), number(3, 1));
    Bytes delete = byAnn(field(5, text(1, "key")));
    minor = 6;
    replay(false, byRoot(10, PUT), noSpace, delete, byAnn(ADD_ROLE));
    assertEquals(2, store.revision());
    minor = 5;
    assertThrows(IOException.class, () -> replay(false, noSpace, delete));
    assertThrows(IOException.class, () -> replay(false, noSpace, byAnn(ADD_ROLE)));
  }

  @Test
  void aPermissionForAnInvalidRangeIsNotGuessed() throws IOException {
    Bytes grant = byRoot(11, field(1203, text(1, "one"), field(2, text(3, "z"))));
    minor = 6;
    replay(false, byRoot(10, ADD_ROLE), grant);
    assertEquals(11, auth.revision);
    minor = 4;
    assertThrows(IOException.class, () -> replay(true, grant));
  }

  @Test
  void aRequestWithAnUnknownEffectIsAnError() {
    Bytes txn = field(6, field(1, number(2, 99), text(3, "key")));
    String message = assertThrows(MalformedData.class, () -> replay(false, txn)).getMessage();
    assertTrue(message.contains("unknown value 99"), message);
  }

  @Test
  void transactionsMayBeNestedTwiceAsDeepAsEtcdAllowsByDefault() throws IOException {
    replay(false, byRoot(10, nestedPut(256)));
    assertEquals(2, store.revision());
    assertThrows(MalformedData.class, () -> replay(false, byRoot(10, nestedPut(257))));
  }

  @Test
  void aBareV2RequestIsNotMistakenForAPut() throws IOException {
    replay(
        false,
        Bytes.join(List.of(text(2, "PUT"), text(3, "/1/a"), text(4, "value"), number(5, 0))));
    assertEquals(1, store.revision());
  }

  private static Bytes nestedPut(int levels) {
    Bytes txn = field(2, field(2, text(1, "key")));
    for (int i = 0; i < levels; i++) {
      txn = field(2, field(4, txn));
    }
    return field(6, txn);
  }

  private void replay(boolean isBefore35, Bytes... entries) throws IOException {
    var replay = new V3Replay(store, auth, new HashSet<>(), isBefore35, minor);
    for (Bytes entry : entries) {
      replay.apply(entry);
    }
  }

  private Bytes byAnn(Bytes request) {
    auth.users.put(Bytes.utf8("ann"), new UserRecord(Bytes.EMPTY, List.of(), false, Bytes.EMPTY));
    return request.concat(field(100, text(2, "ann"), number(3, 10)));
  }

  private static Bytes byRoot(long authRevision, Bytes request) {
    return request.concat(field(100, text(2, "root"), number(3, authRevision)));
  }

  private static Bytes field(int number, Bytes... parts) {
    Bytes content = Bytes.join(List.of(parts));
    return new BinaryWriter(16).writeVarint(number << 3 | 2).writeBytes(content).finish();
  }

  private static Bytes text(int number, String text) {
    return field(number, Bytes.utf8(text));
  }

  private static Bytes number(int number, long value) {
    return new BinaryWriter(16).writeVarint(number << 3).writeVarint(value).finish();
  }
}
