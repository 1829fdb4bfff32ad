package io.conclave.api.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.slf4j.LoggerFactory;

@Isolated("the members of other tests write to the logger that it reads")
final class PasswordsTest {
  private static final Bytes NAME = Bytes.utf8("fleet");

  private final Passwords passwords = new Passwords(new FairQueue(), 10);

  /**
   * All clients reconnect when a member restarts, and they outnumber the slots for password checks.
   */
  @Test
  void failedLoginsOfAllApisAreLoggedAtALimitedRate() {
    var log = (Logger) LoggerFactory.getLogger(FailedLogins.class);
    var lines = new ListAppender<ILoggingEvent>();
    lines.start();
    log.setLevel(Level.WARN);
    log.addAppender(lines);
    var quick = new Passwords(new FairQueue(), 4);
    InetAddress from = InetAddress.getLoopbackAddress();
    try {
      quick.check("Basic ZXZlOnB3", AuthState.NONE, from).toCompletableFuture().join();
      for (int i = 0; i < 12; i++) {
        quick
            .check(Bytes.utf8("eve"), Bytes.utf8("pw"), AuthState.NONE, from)
            .toCompletableFuture()
            .join();
      }
    } finally {
      log.detachAppender(lines);
      log.setLevel(null);
    }
    assertEquals(
        Collections.nCopies(10, "[user=\"eve\", address=\"" + from.getHostAddress() + "\"]"),
        lines.list.stream()
            .map(line -> line.getKeyValuePairs().toString())
            .filter(fields -> fields.contains("eve"))
            .toList());
  }

  @Test
  void newHashesHaveTheConfiguredCost() {
    var hash =
        new Passwords(new FairQueue(), 5).hash(Bytes.utf8("x"), InetAddress.getLoopbackAddress());
    assertEquals("$2a$05$", hash.toCompletableFuture().join().utf8().substring(0, 7));
  }

  @Test
  void hundredsOfMachinesMayShareAPassword() throws Exception {
    Bytes hash = passwords.hash(Bytes.utf8("secret"), address(1)).toCompletableFuture().get();
    User user = new User(NAME, hash, Role.Names.NULL);
    AuthState auth = AuthState.of(true, 1, List.of(user), List.of());
    List<CompletableFuture<Caller>> all = new ArrayList<>();
    for (int host = 0; host < 2 * FairQueue.WAITING_MAX; host++) {
      all.add(
          passwords
              .check("Basic ZmxlZXQ6c2VjcmV0", auth, address(host)) // fleet:secret
              .toCompletableFuture());
    }
    for (CompletableFuture<Caller> one : all) {
      assertEquals(new Caller.Known(NAME, hash), one.get());
    }
  }

  @Test
  void noPasswordMatchesAnImportedUserWithoutOne() throws Exception {
    User user = new User(NAME, Bytes.EMPTY, Role.Names.NULL);
    AuthState auth = AuthState.of(true, 1, List.of(user), List.of());
    Caller caller =
        passwords.check(NAME, Bytes.EMPTY, auth, address(1)).toCompletableFuture().get();
    assertEquals(new Caller.InvalidCredentials(), caller);
  }

  private static InetAddress address(int host) throws UnknownHostException {
    return InetAddress.getByAddress(new byte[] {10, 0, 0, (byte) host});
  }
}
