package io.conclave.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.base.Bytes;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the map against a {@link TreeMap}, and the cost of the changes that rely on it. */
final class NameMapTest {
  @Test
  void behavesLikeATreeMapAndLeavesEarlierVersionsAlone() {
    Random random = new Random(1);
    NameMap<Long> map = NameMap.empty(value -> value);
    Map<Bytes, Long> model = new TreeMap<>();
    for (int round = 0; round < 40; round++) {
      NameMap<Long> earlier = map;
      Map<Bytes, Long> earlierModel = new TreeMap<>(model);
      for (int i = 0; i < 200; i++) {
        int number = random.nextInt(500);
        Bytes name = number == 0 ? Bytes.EMPTY : Bytes.utf8(Integer.toString(number));
        assertEquals(model.get(name), map.get(name));
        if (random.nextInt(40) < round) {
          map = map.without(name);
          model.remove(name);
        } else {
          long value = random.nextInt(1000);
          map = map.with(name, value);
          model.put(name, value);
        }
      }
      assertEquals(List.copyOf(model.entrySet()), List.copyOf(map.entrySet()));
      assertEquals(model.size(), map.size());
      assertEquals(model.values().stream().mapToLong(Long::longValue).sum(), map.bytes());
      assertEquals(earlierModel, earlier);
    }
  }

  @Test
  void aNewTenantDoesNotCopyTheOthers() {
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    AuthState auth = AuthState.NONE;
    for (int i = 0; i < 3_000; i++) {
      auth = withTenant(auth, Bytes.utf8("tenant" + i));
    }
    long before = threads.getCurrentThreadAllocatedBytes();
    auth = withTenant(auth, Bytes.utf8("last"));
    long bytes = threads.getCurrentThreadAllocatedBytes() - before;
    assertTrue(bytes < 30_000, bytes + " bytes");
    assertEquals(3_001, auth.users().size());
    assertEquals(3_001, auth.marks().roles().size());
  }

  private static AuthState withTenant(AuthState before, Bytes name) {
    Permissions none = Permissions.ABSENT;
    AuthState auth = before;
    for (AuthChange change :
        List.of(
            new AuthChange.PutRole(name, none, none, none),
            new AuthChange.Permit(name, name, true, true),
            new AuthChange.SetPassword(name, name, true),
            new AuthChange.PutUser(name, Bytes.EMPTY, Names.NULL, List.of(name), List.of()))) {
      auth = auth.apply(new AuthChange.ThroughV3(change)).after();
    }
    return auth;
  }
}
