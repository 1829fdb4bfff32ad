package io.conclave.testkit.sim;

import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.Ttl;
import java.util.random.RandomGenerator;

/**
 * Draws the commands that fill and empty value files. A few keys are overwritten often and the
 * others seldom, so most files end up partly live and have to be rewritten.
 */
final class LargeWrites {
  private static final int HOT_KEYS = 3;
  private static final int COLD_KEYS = 30;
  private static final int VALUE_BYTES_MIN = 1000;
  private static final int VALUE_BYTES_MAX = 2000;
  private static final int COMPACTED_BEHIND_MAX = 30;

  private LargeWrites() {}

  /**
   * @param revision the newest revision of the cluster
   */
  static Command next(RandomGenerator random, long revision) {
    String key = "/v/" + random.nextInt(random.nextInt(4) == 0 ? COLD_KEYS : HOT_KEYS);
    byte[] array = new byte[random.nextInt(VALUE_BYTES_MIN, VALUE_BYTES_MAX)];
    random.nextBytes(array);
    Bytes value = Bytes.adopt(array);
    return switch (random.nextInt(12)) {
      case 0 -> new Command.Compact(Math.max(1, revision - random.nextInt(COMPACTED_BEHIND_MAX)));
      case 1 ->
          new Command.Operate(new KeyOperation.DeleteRange(KeyRange.of(Bytes.utf8(key)), false));
      case 2, 3 -> new Command.Set(KeyPath.of(key), value, false, new Ttl.Seconds(2), false);
      case 4, 5 -> new Command.Set(KeyPath.of(key), value, false, Ttl.PERMANENT, false);
      default ->
          new Command.Operate(new KeyOperation.Put(Bytes.utf8(key), value, false, false, false));
    };
  }
}
