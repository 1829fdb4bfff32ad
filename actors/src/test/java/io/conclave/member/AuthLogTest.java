package io.conclave.member;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import com.sun.management.ThreadMXBean;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.Scope;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Stamp;
import java.lang.management.ManagementFactory;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Isolated("the members of other tests write to the logger that it reads")
final class AuthLogTest {
  private static final Bytes ANN = Bytes.utf8("ann");
  private static final Bytes HASH = Bytes.utf8("secret");

  private final Logger log = (Logger) LoggerFactory.getLogger("io.conclave.auth");
  private final ListAppender<ILoggingEvent> captured = new ListAppender<>();
  private final Publications published =
      Publications.ofStarting(new MemberId(1), 7, KeySpace.initial(10));
  private final AuthLog observer = new AuthLog(published);

  @BeforeEach
  void replayASetUpOfV2() {
    captured.start();
    log.setLevel(Level.INFO);
    log.addAppender(captured);
    log.setAdditive(false); // the layout of tests would print binary patterns unescaped
    apply(new AuthChange.PutUser(User.ROOT, HASH, Names.NULL, List.of(), List.of()));
    apply(new AuthChange.Switch(true));
    published.caughtUp().complete(null);
  }

  @AfterEach
  void detach() {
    log.detachAppender(captured);
    log.setLevel(null);
    log.setAdditive(true);
  }

  private void apply(AuthChange change) {
    apply(new Command.ChangeAuth(change));
  }

  private void apply(Command change) {
    var command = new Command.WithCaller(new Caller.Known(User.ROOT, HASH), false, false, change);
    observer.batchBegins(published.tree().get());
    KeySpace.Result result = published.tree().get().apply(command, Stamp.ZERO);
    observer.commandApplied(command, result.outcome());
    KeySpace after = result.after();
    observer.batchEnds(after);
    published.tree().set(after);
  }

  private List<String> lines() {
    return captured.list.stream()
        .map(line -> line + " " + line.getKeyValuePairs())
        .map(line -> line.replace("\"", ""))
        .toList();
  }

  @Test
  void anonymousAccessIsReportedAtTheStartAndWhenItChanges() {
    assertEquals(1, lines().size());
    assertTrue(lines().getFirst().contains("read /* and write /*."), lines().toString());
    var writing = new Permissions(true, Names.NULL, Names.of(List.of(Bytes.utf8("/*"))));
    apply(new AuthChange.PutRole(Role.GUEST, Permissions.ABSENT, Permissions.ABSENT, writing));
    assertTrue(lines().getLast().contains("read /*."), lines().toString());
  }

  @Test
  void rolesThatGiveMoreThanInV3AreNamedWhenTheyChange() {
    apply(new AuthChange.Switch(false));
    addRole("key", ANN, true);
    addRole("range", new Scope(ANN, Bytes.utf8("z")).pattern(), true);
    addRole("writer", Bytes.utf8("/a/*"), false);
    apply(new AuthChange.Switch(true));
    addRole("prefix", Bytes.utf8("/a/*"), true);
    apply(new AuthChange.ThroughV3(new AuthChange.Permit(Bytes.utf8("key"), ANN, true, true)));
    addRole("late", ANN, true);
    apply(new AuthChange.DeleteRole(Bytes.utf8("range")));
    assertEquals(
        List.of(
            "[roles=key,range,writer]",
            "[roles=range,writer]",
            "[roles=late,range,writer]",
            "[roles=late,writer]"),
        lines().stream()
            .filter(line -> line.contains("rules of etcd 2"))
            .map(line -> line.substring(line.lastIndexOf('[')))
            .toList());
  }

  @Test
  void aChangeExaminesOnlyItsOwnRole() {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    for (int i = 0; i < 1_000; i++) {
      addRole("prefix" + i, Bytes.utf8("/a/*"), true);
    }
    long before = threads.getCurrentThreadAllocatedBytes();
    addRole("last", Bytes.utf8("/a/*"), true);
    long bytes = threads.getCurrentThreadAllocatedBytes() - before;
    assertTrue(bytes < 50_000, bytes + " bytes");
  }

  private void addRole(String name, Bytes pattern, boolean reads) {
    Names keys = Names.of(List.of(pattern));
    var permissions = new Permissions(true, reads ? keys : Names.NULL, keys);
    apply(
        new AuthChange.PutRole(
            Bytes.utf8(name), permissions, Permissions.ABSENT, Permissions.ABSENT));
  }

  @Test
  void successfulChangesAreLoggedWithTheirAuthor() {
    captured.list.clear();
    apply(new AuthChange.DeleteUser(ANN));
    apply(new AuthChange.SetPassword(ANN, HASH, true));
    apply(new AuthChange.PutUser(ANN, Bytes.EMPTY, Names.NULL, List.of(Role.ROOT), List.of()));
    apply(new AuthChange.Switch(false));
    assertEquals(
        List.of(
            "[INFO] added a user [user=ann, by=root]",
            "[INFO] changed a user [user=ann, granted=root, by=root]",
            "[WARN] disabled authentication [by=root]"),
        lines());
  }

  @Test
  void changesOfQuotasAreLoggedUnlessTheyAreRefused() {
    captured.list.clear();
    for (long limitBytes : new long[] {500, 0, 0}) {
      apply(new Command.SetQuota(Bytes.utf8("/a/"), limitBytes));
    }
    assertEquals(
        List.of(
            "[INFO] set a quota [prefix=/a/, bytes=500, by=root]",
            "[INFO] deleted a quota [prefix=/a/, by=root]"),
        lines());
  }
}
