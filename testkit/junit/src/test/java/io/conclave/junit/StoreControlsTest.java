package io.conclave.junit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Time, leases, compaction and reset on a single member. */
@Tag("slow")
final class StoreControlsTest {
  @RegisterExtension
  static final ConclaveExtension etcd =
      ConclaveExtension.builder()
          .withAdditionalArgs("--max-txn-ops", "1", "--bcrypt-cost=4")
          .withAdditionalArgs("--election-timeout=50000") // so that no stall extends the leases
          .withResetBetweenTests()
          .build();

  private final Member member = etcd.member(0);

  @Test
  void advancingTimeEndsOnlyWhatIsDue() {
    Http.lease(member, 1, 3600, "/hour");
    Http.lease(member, 2, 7200, "/two-hours");
    Http.set(member, "/ttl", "value=1&ttl=3600");

    etcd.advanceTime(Duration.ofMinutes(50));
    assertEquals(Set.of(1L, 2L), Set.copyOf(etcd.leases()));
    assertTrue(Http.has(member, "/ttl"));

    etcd.advanceTime(Duration.ofMinutes(12));
    assertFalse(Http.has(member, "/hour"));
    assertFalse(Http.has(member, "/ttl"));
    long left = number("TTL", Http.call(member, "lease/timetolive", "{'ID':2}"));
    assertTrue(left > 3000 && left <= 3600, left + " seconds");
  }

  @Test
  void aRenewedLeaseLastsFromTheAdvancedTime() {
    Http.lease(member, 1, 3600, "/renewed");
    for (int step = 0; step < 3; step++) {
      etcd.advanceTime(Duration.ofMinutes(40));
      assertEquals(3600, number("TTL", Http.call(member, "lease/keepalive", "{'ID':1}")));
    }
    assertTrue(Http.has(member, "/renewed"));
  }

  @Test
  void clusterTimeMayPassTheWallClock() {
    for (int decade = 0; decade < 12; decade++) {
      etcd.advanceTime(Duration.ofDays(3650));
    }
    Http.set(member, "/ttl", "value=1&ttl=3600");
    member.restart();
    assertTrue(number("ttl", Http.get(member, "/ttl").body()) > 3000);
    assertThrows(IllegalArgumentException.class, () -> etcd.advanceTime(Duration.ofDays(3651)));
    assertThrows(IllegalArgumentException.class, () -> etcd.advanceTime(Duration.ofMillis(-1)));
  }

  @Test
  void expiresASingleLease() {
    Http.lease(member, 1, 3600, "/one");
    Http.lease(member, 2, 3600, "/other");
    etcd.expireLease(1);
    assertFalse(Http.has(member, "/one"));
    assertTrue(Http.has(member, "/other"));
    assertThrows(IllegalArgumentException.class, () -> etcd.expireLease(1));
  }

  @Test
  void compactsToTheCurrentRevision() {
    Http.set(member, "/a", "value=1");
    Http.set(member, "/a", "value=2");
    long revision = etcd.compact();
    assertEquals(revision, etcd.compact());
    assertEquals(200, readAt(revision).statusCode());
    assertTrue(readAt(revision - 1).body().contains("has been compacted"));
  }

  @Test
  void aResetRemovesKeysDirectoriesLeasesUsersAndHistory() {
    Http.set(member, "/_hidden/empty", "dir=true");
    Http.set(member, "/a/b", "value=1");
    Http.lease(member, 1, 3600, "no/slash");
    long before = number("revision", Http.call(member, "kv/put", "{'key':'L2E='}"));
    Http.call(member, "auth/user/add", "{'name':'root','password':'secret'}");
    Http.call(member, "auth/role/add", "{'name':'reader'}");
    Http.call(member, "auth/enable", "{}");

    etcd.reset();
    assertFalse(Http.call(member, "kv/range", "{'key':'AA==','range_end':'AA=='}").contains("kvs"));
    assertFalse(Http.has(member, "/_hidden"));
    assertFalse(Http.has(member, "/a"));
    assertEquals(List.of(), etcd.leases());
    assertFalse(Http.call(member, "auth/user/list", "{}").contains("root"));
    assertFalse(Http.call(member, "auth/role/list", "{}").contains("reader"));
    assertTrue(readAt(before).body().contains("has been compacted"));
  }

  @Test
  void theControlsWorkWhileAuthenticationIsEnabled() {
    Http.lease(member, 1, 3600, "/one");
    Http.lease(member, 2, 3600, "/other");
    Http.call(member, "auth/user/add", "{'name':'root','password':'secret'}");
    Http.call(member, "auth/enable", "{}");
    long before = etcd.compact();
    etcd.expireLease(1);
    assertEquals(List.of(2L), etcd.leases());
    etcd.advanceTime(Duration.ofHours(2));
    assertEquals(List.of(), etcd.leases());
    assertTrue(etcd.compact() > before);
  }

  @Test
  void theMemberObeysAdditionalFlagsAndAdvertisesItsEndpoint() {
    String twoReads =
        "{\"success\":[{\"request_range\":{\"key\":\"YQ==\"}},{\"request_range\":{\"key\":\"Yg==\"}}]}";
    assertTrue(
        Http.send(member, "POST", "/v3/kv/txn", twoReads).body().contains("too many operations"));
    assertTrue(
        Http.call(member, "cluster/member/list", "{}").contains(member.clientEndpoint() + "\""));
  }

  private HttpResponse<String> readAt(long revision) {
    return Http.send(
        member, "POST", "/v3/kv/range", "{\"key\":\"L2E=\",\"revision\":" + revision + "}");
  }

  private static long number(String field, String json) {
    Matcher found = Pattern.compile("\"" + field + "\":\"?(\\d+)").matcher(json);
    assertTrue(found.find(), json);
    return Long.parseLong(found.group(1));
  }
}
