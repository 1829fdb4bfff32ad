package io.conclave.testkit.soak;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.base.Bytes;
import io.conclave.junit.ConclaveCluster;
import io.conclave.net.grpc.AuthEnableRequest;
import io.conclave.net.grpc.AuthRoleAddRequest;
import io.conclave.net.grpc.AuthRoleGrantPermissionRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthUserAddRequest;
import io.conclave.net.grpc.AuthUserGrantRoleRequest;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.MalformedMessage;
import io.conclave.net.grpc.Permission;
import io.conclave.net.grpc.Protobuf;
import io.conclave.net.grpc.RangeResponse;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.tls.TlsFiles;
import io.conclave.net.tls.UnusableFile;
import io.conclave.testkit.process.Certificates;
import io.conclave.testkit.process.Polling;
import io.conclave.testkit.wire.GrpcClient;
import io.conclave.testkit.wire.TamperingRelay;
import io.conclave.testkit.wire.WrongResponse;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Plants one false response between real members and the soak's clients. */
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class TamperedSoakTest {
  private static final int GRPC_PREFIX_BYTES = 5;

  enum Plant {
    WRONG_READ("lacks the value that was written"),
    STALE_PAGE("a page lacks the write"),
    LOST_EVENT("the events of /app/objects/"),
    REPEATED_EVENT("the events of /app/");

    final String error;

    Plant(String error) {
      this.error = error;
    }

    TamperingRelay relay() {
      return new TamperingRelay((request, piece) -> edit(piece));
    }

    /** Changes a frame that has one whole message about an object. */
    private String edit(String piece) {
      byte[] frame = piece.getBytes(ISO_8859_1);
      if (!piece.contains("/app/objects/")
          || ByteBuffer.wrap(frame).getInt(1) != frame.length - GRPC_PREFIX_BYTES) {
        return piece;
      }
      Bytes message = Bytes.adopt(frame).slice(GRPC_PREFIX_BYTES, frame.length);
      try {
        Bytes edited =
            switch (this) {
              case WRONG_READ -> editRead(message);
              case STALE_PAGE -> editPage(message);
              case LOST_EVENT, REPEATED_EVENT -> editEvents(message);
            };
        return new String(GrpcClient.framed(edited).toArray(), ISO_8859_1);
      } catch (MalformedMessage ofAnotherCall) {
        return piece;
      }
    }

    private static Bytes editRead(Bytes message) throws MalformedMessage {
      RangeResponse read = RangeResponse.parse(message);
      return read.kvs().size() == 1
          ? Protobuf.encode(read.kvs(List.of(read.kvs().getFirst().value("wrong"))))
          : message;
    }

    private static Bytes editPage(Bytes message) throws MalformedMessage {
      RangeResponse page = RangeResponse.parse(message);
      int size = page.kvs().size();
      return size > 1
          ? Protobuf.encode(page.kvs(page.kvs().subList(1, size)).count(page.count() - 1))
          : message;
    }

    private Bytes editEvents(Bytes message) throws MalformedMessage {
      WatchResponse response = WatchResponse.parse(message);
      List<Event> events = new ArrayList<>(response.events());
      if (events.isEmpty()
          || !events.getFirst().kvOrEmpty().key().utf8().startsWith("/app/objects/")) {
        return message;
      }
      if (this == LOST_EVENT) {
        events.removeFirst();
      } else {
        events.add(events.getLast());
      }
      return Protobuf.encode(response.events(events));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"WRONG_READ", "LOST_EVENT"})
  @Tag("nightly")
  @ResourceLock(Certificates.DEFAULT_CONTEXT)
  @EnabledOnOs(value = OS.LINUX, disabledReason = "reads /proc")
  void oneFalseResponseFailsTheRun(Plant plant, @TempDir Path home) throws Exception {
    try (var relay = plant.relay()) {
      UnaryOperator<URI> route =
          member -> relay.route(member, asMember(home).getServerSocketFactory());
      var wrong =
          assertThrows(WrongResponse.class, () -> Soak.run(Duration.ofMinutes(5), 1, home, route));
      assertTrue(relay.hasTampered() && wrong.toString().contains(plant.error), wrong::toString);
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  @Tag("gate")
  void oneFalseResponseFailsOneActivity(Plant plant) throws Exception {
    try (var cluster = startMember();
        var relay = plant.relay()) {
      URI member = cluster.member(0).clientEndpoint();
      addUsers(member);
      try (var clients = new Clients(List.of(relay.route(member)), 1)) {
        List<Activity> load = clients.activities();
        Polling.await(
            () -> "a response to falsify",
            () -> {
              load.forEach(Activity::run);
              return relay.hasTampered();
            });
        List<String> errors = errors(load);
        assertEquals(1, errors.size(), errors::toString);
        assertTrue(errors.getFirst().contains(plant.error), errors::toString);
      }
    }
  }

  @Test
  @Tag("slow")
  @Tag("gate")
  void trueResponsesPassWhileKeysExpire() throws Exception {
    try (var cluster = startMember()) {
      URI member = cluster.member(0).clientEndpoint();
      addUsers(member);
      try (var clients = new Clients(List.of(member), 1)) {
        List<Activity> load = clients.activities();
        for (int round = 0; round < 4; round++) {
          load.forEach(Activity::run);
          cluster.advanceTime(Duration.ofSeconds(10));
        }
        clients.checkLastEvents();
        assertEquals(List.of(), errors(load));
      }
    }
  }

  private static List<String> errors(List<Activity> load) {
    return load.stream().flatMap(activity -> activity.error().stream()).toList();
  }

  private static ConclaveCluster startMember() {
    return ConclaveCluster.builder().withNodes(1).withAdditionalArgs("--bcrypt-cost=4").start();
  }

  private static void addUsers(URI member) throws IOException {
    try (var client = new GrpcClient(member.getPort())) {
      client.call(AuthService.ROLE_ADD, new AuthRoleAddRequest().name("app"));
      var keys =
          new Permission().permType(Permission.Type.READWRITE).key("/app/").rangeEnd("/app0");
      client.call(
          AuthService.ROLE_GRANT_PERMISSION,
          new AuthRoleGrantPermissionRequest().name("app").perm(keys));
      for (String name : List.of("root", "app")) {
        client.call(
            AuthService.USER_ADD,
            new AuthUserAddRequest().name(name).password(SoakCluster.PASSWORD));
        client.call(
            AuthService.USER_GRANT_ROLE, new AuthUserGrantRoleRequest().user(name).role(name));
      }
      client.call(AuthService.AUTH_ENABLE, new AuthEnableRequest());
    }
  }

  private static SSLContext asMember(Path home) {
    var files = new Certificates(home.resolve("certificates"));
    try {
      return TlsFiles.of(files.file("member.crt"), files.file("member.key"), files.file("ca.crt"))
          .read()
          .context();
    } catch (UnusableFile e) {
      throw new AssertionError(e);
    }
  }
}
