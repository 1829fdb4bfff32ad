package io.conclave.auth;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.base.Bytes;
import io.conclave.keyspace.lease.Lease;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the permission check of all keys of a lease. */
final class LeasedKeysTest {
  private static final Bytes APP = Bytes.utf8("app");
  private static final Caller CALLER = new Caller.Known(APP, Bytes.EMPTY);
  private static final byte[] ALPHABET = {0, '*', '/', '0', (byte) 0xFF};

  private final Random random = new Random(1);

  @Test
  void agreesWithACheckOfEachKey() {
    int allowed = 0;
    for (int round = 0; round < 5_000; round++) {
      AuthState auth = writing(Stream.generate(this::pattern).limit(random.nextInt(8)).toList());
      List<Bytes> keys = Stream.generate(this::key).distinct().limit(random.nextInt(5)).toList();
      Lease lease = leaseOf(keys);
      boolean expected =
          keys.stream().allMatch(key -> AccessRule.allowsKey(auth, CALLER, key, true, false));
      assertEquals(expected, AccessRule.allowsAll(auth, CALLER, lease::firstKeyFrom, true));
      assertEquals(keys.isEmpty(), AccessRule.allowsAll(auth, CALLER, lease::firstKeyFrom, false));
      allowed += expected && keys.size() > 1 ? 1 : 0;
    }
    assertTrue(allowed > 200, allowed + " leases with several keys were allowed");
  }

  @Test
  void seeksOnceForEachPermission() {
    List<Bytes> keys = new ArrayList<>();
    for (int i = 0; i < 10_000; i++) {
      keys.add(Bytes.utf8((i % 2 == 0 ? "/locks/" : "/services/") + i));
    }
    Lease lease = leaseOf(keys);
    List<Bytes> seeks = new ArrayList<>();
    Function<Bytes, Optional<Bytes>> counted =
        from -> {
          seeks.add(from);
          return lease.firstKeyFrom(from);
        };
    AuthState auth = writing(List.of(Bytes.utf8("/services/*"), Bytes.utf8("/locks/*")));
    assertTrue(AccessRule.allowsAll(auth, CALLER, counted, true));
    assertEquals(List.of("", "/locks0", "/services0"), seeks.stream().map(Bytes::utf8).toList());
  }

  private static AuthState writing(List<Bytes> patterns) {
    Role role = Role.of(APP, new Permissions(true, Names.NULL, Names.of(patterns)));
    return AuthState.of(
        true, 1, List.of(new User(APP, APP, Names.of(List.of(APP)))), List.of(role));
  }

  private static Lease leaseOf(List<Bytes> keys) {
    Object owner = new Object();
    Lease lease = Lease.of(1, 60);
    for (Bytes key : keys) {
      lease = lease.with(key, owner);
    }
    return lease;
  }

  private Bytes pattern() {
    Bytes key = key();
    Bytes end = List.of(Bytes.EMPTY, key.prefixEnd(), key()).get(random.nextInt(3));
    return new Scope(key, end).pattern();
  }

  private Bytes key() {
    byte[] key = new byte[1 + random.nextInt(2)];
    for (int i = 0; i < key.length; i++) {
      key[i] = ALPHABET[random.nextInt(ALPHABET.length)];
    }
    return Bytes.adopt(key);
  }
}
