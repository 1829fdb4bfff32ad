package io.conclave.ctl.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.ctl.connection.CallOptions;
import io.conclave.ctl.connection.ConnectionSettings;
import io.conclave.ctl.members.ScriptedMember;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.ClusterService;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.LeaseKeepAliveRequest;
import io.conclave.net.grpc.LeaseService;
import io.conclave.net.grpc.MemberRemoveRequest;
import io.conclave.net.grpc.PutRequest;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchResponse;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Sends calls to members that hand them back. */
@Timeout(60)
final class HandedBackTest {
  private static final PutRequest PUT = new PutRequest().key("a");

  private final ScriptedMember first;
  private final ScriptedMember second;
  private Duration timeout = Duration.ofSeconds(10);
  private Optional<Credentials> user = Optional.empty();

  HandedBackTest() throws IOException {
    first = new ScriptedMember();
    second = new ScriptedMember();
  }

  @AfterEach
  void stopMembers() throws IOException {
    first.close();
    second.close();
  }

  @Test
  void aWriteIsRepeatedAtTheNextEndpoint() throws Failure {
    first.cutOff();
    try (Client client = client(first, second)) {
      client.call(KvService.PUT, PUT);
    }
    assertEquals(1, first.callCount());
    assertEquals(1, second.callCount());
  }

  @Test
  void aLoginIsRepeatedAtTheNextEndpoint() throws Failure {
    first.cutOff();
    user = Optional.of(new Credentials("root", "secret"));
    try (Client client = client(first, second)) {
      client.call(KvService.PUT, PUT);
    }
    assertEquals(2, second.callCount());
  }

  @Test
  void aWriteWithAnUnknownOutcomeIsNotRepeated() throws Failure {
    first.thenFail(EtcdError.STOPPED.status());
    try (Client client = client(first, second)) {
      var failure = assertThrows(CallFailure.class, () -> client.call(KvService.PUT, PUT));
      assertTrue(failure.detail().contains("may have been made"), failure::detail);
    }
    assertEquals(0, second.callCount());
  }

  @Test
  void aChangeOfTheMembersSaysWhetherItMayStillTakeEffect() throws Failure {
    var removal = new MemberRemoveRequest().id(1);
    try (Client client = client(first)) {
      for (EtcdError error : List.of(EtcdError.WRITE_TIMED_OUT, EtcdError.UNHEALTHY)) {
        first.thenFail(error.status());
        var failure =
            assertThrows(
                CallFailure.class, () -> client.call(ClusterService.MEMBER_REMOVE, removal));
        assertEquals(
            error == EtcdError.WRITE_TIMED_OUT, failure.detail().contains("may still take effect"));
      }
    }
  }

  @Test
  void theOnlyEndpointGetsAWriteAndARenewalAgain() throws Failure {
    try (Client client = client(first)) {
      first.thenFail(EtcdError.HANDED_BACK.status());
      client.call(KvService.PUT, PUT);
      first.thenFail(EtcdError.HANDED_BACK.status());
      client.callAny(LeaseService.LEASE_KEEP_ALIVE, new LeaseKeepAliveRequest().id(1));
    }
    assertEquals(4, first.callCount());
  }

  @Test
  @Tag("gate")
  void theTimeoutNamesTheCause() throws Failure {
    first.cutOff();
    timeout = Duration.ofSeconds(4);
    try (Client client = client(first)) {
      var failure = assertThrows(CallFailure.class, () -> client.call(KvService.PUT, PUT));
      assertEquals("context deadline exceeded", failure.text());
      assertTrue(
          failure.detail().startsWith(first.url() + ": the member cannot serve"), failure::detail);
    }
  }

  @Test
  @Tag("gate")
  void theLastAttemptWaitsAtTheOnlyEndpoint() throws Failure {
    first.lag();
    timeout = Duration.ofSeconds(6);
    try (Client client = client(first)) {
      client.call(KvService.PUT, PUT);
    }
    assertTrue(first.callCount() > 1);
  }

  @Test
  void aCallForOneMemberIsNeverHandedBack() throws Failure {
    first.lag();
    try (Client cluster = client(first, second);
        Client one = cluster.at(first.url())) {
      one.call(KvService.PUT, PUT);
    }
    assertEquals(1, first.callCount());
  }

  @Test
  void aWatchWarnsOnceAndContinues() throws Failure {
    first.cutOff();
    second.thenFail(EtcdError.HANDED_BACK.status());
    second.thenRespond(new WatchResponse().created(true));
    var warnings = new ByteArrayOutputStream();
    var printer = new PrintStream(warnings, true, StandardCharsets.UTF_8);
    try (Client client = client(first, second);
        var watch = new ResumingWatch(client, new WatchCreateRequest().key("a"), printer)) {
      watch.next();
    }
    assertEquals(2, second.callCount());
    assertEquals(1, warnings.toString(StandardCharsets.UTF_8).lines().count());
  }

  /** The scripted member ends the stream after each response, and the watch then resumes. */
  @Test
  void aWatchHidesTheNotificationsThatLetItMove() throws Failure {
    first.thenRespond(new WatchResponse().header(new ResponseHeader().revision(7)));
    first.thenRespond(new WatchResponse().created(true));
    var create = new WatchCreateRequest().key("a");
    var warnings = new PrintStream(new ByteArrayOutputStream(), true, StandardCharsets.UTF_8);
    try (Client client = client(first);
        var watch = new ResumingWatch(client, create, warnings)) {
      assertTrue(watch.next().created());
    }
    assertTrue(create.progressNotify());
    assertEquals(8, create.startRevision());
  }

  private Client client(ScriptedMember... members) throws Failure {
    return new Client(
        Stream.of(members).map(ScriptedMember::url).toList(),
        new ConnectionSettings(
            Optional.empty(),
            false,
            user,
            timeout,
            timeout,
            Duration.ZERO,
            Duration.ZERO,
            Optional.empty(),
            CallOptions.NONE));
  }
}
