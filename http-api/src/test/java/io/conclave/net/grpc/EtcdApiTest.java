package io.conclave.net.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.net.grpc.MessageType.Field;
import io.conclave.net.grpc.MessageType.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares our schema with the {@code .proto} files that clients are generated from. */
final class EtcdApiTest {
  /** The fields that etcd 3.5 has and those files lack. */
  private static final Set<String> ONLY_IN_ETCD =
      Set.of(
          "Compare 8 lease int64",
          "AuthUserAddRequest 3 options UserAddOptions",
          "AuthUserAddRequest 4 hashedPassword string",
          "AuthUserChangePasswordRequest 3 hashedPassword string",
          "MemberListRequest 1 linearizable bool",
          "SnapshotResponse 4 version string",
          "UserAddOptions 1 no_password bool",
          "CompareTarget LEASE 4",
          "AlarmType CORRUPT 2",
          "HashKVResponse 4 hash_revision int64",
          "StatusResponse 11 storageVersion string",
          "StatusResponse 12 dbSizeQuota int64",
          "StatusResponse 13 downgradeInfo DowngradeInfo",
          "LeaseLeasesResponse 1 header ResponseHeader",
          "LeaseLeasesResponse 2 leases LeaseStatus*",
          "LeaseStatus 1 ID int64",
          "WatchCreateRequest 7 watch_id int64",
          "WatchCreateRequest 8 fragment bool",
          "WatchResponse 7 fragment bool");

  /** The messages of services and calls that are newer than those files. */
  private static final Pattern NEWER =
      Pattern.compile("(AuthStatus|Downgrade|HealthCheck|RangeStream).*");

  private static final Pattern MESSAGE =
      Pattern.compile("message (\\w+) *\\{((?:[^{}]++|\\{[^{}]*\\})*+)\\}");
  private static final Pattern ENUM = Pattern.compile("enum (\\w+) *\\{([^}]*)\\}");
  private static final Pattern FIELD = Pattern.compile("(repeated )?([\\w.]+) +(\\w+) *= *(\\d+);");
  private static final Pattern VALUE = Pattern.compile("(\\w+) *= *(\\d+) *;");
  private static final Pattern CALL =
      Pattern.compile("rpc (\\w+)\\((stream )?(\\w+)\\) returns \\((stream )?(\\w+)\\)");
  private static final Pattern SERVICE =
      Pattern.compile("service (\\w+) *\\{((?:[^{}]++|\\{\\})*+)\\}");

  private static String proto() throws IOException {
    StringBuilder text = new StringBuilder();
    for (String file :
        List.of("/kv.proto", "/auth.proto", "/rpc.proto", "/lock.proto", "/election.proto")) {
      try (InputStream in = EtcdApiTest.class.getResourceAsStream(file)) {
        text.append(new String(in.readAllBytes(), StandardCharsets.UTF_8));
      }
    }
    return text.toString().replaceAll("//[^\n]*", "").replaceAll("(?s)/\\*.*?\\*/", "");
  }

  private static List<MessageType> types() {
    Set<MessageType> types = new HashSet<>();
    for (Rpc<?, ?> call : EtcdApi.grpcCalls().values()) {
      if (!call.path().startsWith("conclavepb.")) {
        collect(call.request(), types);
        collect(call.response(), types);
      }
    }
    return types.stream().filter(type -> !NEWER.matcher(type.name()).matches()).toList();
  }

  private static void collect(MessageType type, Set<MessageType> types) {
    if (types.add(type)) {
      type.fields().stream()
          .filter(field -> field.kind() == Kind.MESSAGE)
          .forEach(field -> collect(Schema.type(field.type()), types));
    }
  }

  private static List<MatchResult> all(Pattern pattern, String text) {
    return pattern.matcher(text).results().toList();
  }

  @Test
  void everyFieldHasTheNumberNameAndTypeOfTheProtoFiles() throws IOException {
    String proto = proto();
    Set<String> enums = new HashSet<>();
    all(ENUM, proto).forEach(found -> enums.add(found.group(1)));
    var wanted = new TreeMap<String, Set<String>>();
    for (MatchResult message : all(MESSAGE, proto)) {
      Set<String> fields = wanted.computeIfAbsent(message.group(1), name -> new TreeSet<>());
      for (MatchResult field : all(FIELD, message.group(2).replaceAll(ENUM.pattern(), ""))) {
        String type = field.group(2).replaceFirst(".*\\.", "");
        fields.add(
            "%s %s %s %s%s"
                .formatted(
                    message.group(1),
                    field.group(4),
                    field.group(3),
                    type,
                    field.group(1) == null ? "" : "*"));
      }
    }
    assertTrue(wanted.size() > 50, "messages: " + wanted.size());
    for (MessageType type : types()) {
      Set<String> ours = new TreeSet<>();
      for (Field field : type.fields()) {
        ours.add(
            "%s %d %s %s%s"
                .formatted(
                    type.name(),
                    field.number(),
                    field.name(),
                    field.type(),
                    field.repeated() ? "*" : ""));
        assertEquals(enums.contains(field.type()), field.kind() == Kind.ENUM, field.type());
      }
      ours.removeAll(ONLY_IN_ETCD);
      assertEquals(wanted.getOrDefault(type.name(), Set.of()), ours, type.name());
    }
  }

  @Test
  void everyEnumHasTheValuesOfTheProtoFiles() throws IOException {
    var wanted = new TreeMap<String, Set<String>>();
    for (MatchResult found : all(ENUM, proto())) {
      Set<String> values = wanted.computeIfAbsent(found.group(1), name -> new TreeSet<>());
      all(VALUE, found.group(2))
          .forEach(
              value -> values.add(found.group(1) + " " + value.group(1) + " " + value.group(2)));
    }
    for (MessageType type : types()) {
      for (Field field : type.fields()) {
        if (field.kind() == Kind.ENUM) {
          Set<String> ours = new TreeSet<>();
          for (int i = 0; i < field.values().size(); i++) {
            ours.add(field.type() + " " + field.values().get(i) + " " + i);
          }
          ours.removeAll(ONLY_IN_ETCD);
          assertEquals(wanted.get(field.type()), ours);
        }
      }
    }
  }

  @Test
  void everyCallTakesAndGivesWhatTheProtoFilesSay() throws IOException {
    int known = 0;
    for (MatchResult service : all(SERVICE, proto())) {
      for (MatchResult call : all(CALL, service.group(2))) {
        String path = "." + service.group(1) + "/" + call.group(1);
        Optional<Rpc<?, ?>> ours =
            Stream.of("etcdserverpb", "v3lockpb", "v3electionpb")
                .flatMap(name -> EtcdApi.ofGrpc(name + path).stream())
                .findFirst();
        if (ours.isPresent()) {
          known++;
          assertEquals(
              List.of(call.group(3), call.group(5)),
              Arrays.asList(ours.get().request().name(), ours.get().response().name()));
          assertEquals(call.group(4) != null, ours.get().streams(), path);
        }
      }
    }
    assertEquals(45, known);
  }
}
