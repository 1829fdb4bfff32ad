package io.conclave.keyspace.state;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import java.util.random.RandomGenerator;

/**
 * Generates extreme commands within the request limits: deep and long keys with arbitrary bytes,
 * large values, boundary TTLs, and removals of whole directories. Once such a command is in the
 * log, it has to be applied.
 */
public final class HostileCommands {
  /** Components of the deepest key. */
  public static final int DEPTH = 1_000;

  static final Bytes LARGE = Bytes.utf8("x".repeat(1 << 20));

  private static final long[] SECONDS = {
    0, 1, 2, -1, Long.MIN_VALUE, Long.MAX_VALUE, Long.MAX_VALUE / 1_000_000_000, 9_223_372_036L
  };

  private HostileCommands() {}

  public static Command random(RandomGenerator random) {
    KeyPath key = key(random);
    Bytes value = random.nextBoolean() ? LARGE : Bytes.utf8("small");
    Ttl ttl =
        random.nextBoolean()
            ? Ttl.PERMANENT
            : new Ttl.Seconds(SECONDS[random.nextInt(SECONDS.length)]);
    return switch (random.nextInt(9)) {
      case 0, 1, 2 -> new Command.Set(key, value, random.nextInt(5) == 0, ttl, false);
      case 3 -> new Command.Set(key, Bytes.EMPTY, false, ttl, true);
      case 4 -> new Command.CreateInOrder(key, value, false, ttl);
      case 5 -> new Command.Update(key, Bytes.EMPTY, false, ttl, false);
      case 6 ->
          new Command.CompareAndSwap(
              key, value, false, ttl, false, Command.Condition.value(Bytes.utf8("other")));
      case 7 ->
          random.nextInt(10) == 0
              ? new Command.Delete(key, true, true)
              : new Command.CompareAndDelete(key, Command.Condition.value(LARGE));
      default -> new Command.Sync();
    };
  }

  private static KeyPath key(RandomGenerator random) {
    String name = "/" + (char) ('a' + random.nextInt(3));
    return switch (random.nextInt(6)) {
      case 0 -> KeyPath.of(name.repeat(1 + random.nextInt(DEPTH)));
      case 1 -> KeyPath.of(name + "/" + "l".repeat(random.nextInt(30_000)));
      case 2 -> KeyPath.of(name + "/many/" + random.nextInt(1_000));
      case 3 -> {
        byte[] any = new byte[1 + random.nextInt(300)];
        random.nextBytes(any);
        yield KeyPath.of(Bytes.adopt(any));
      }
      default -> KeyPath.of(name);
    };
  }
}
