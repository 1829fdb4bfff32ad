package io.conclave.keyspace;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.state.KeySpace;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Stops the writes of clients that store data while the disks still have the space to delete it
 * again. Like the {@link TreeLimit}, it is checked before a command is proposed.
 *
 * @param roomBytes this member's free space beyond its reserve and the {@link #workBytes}; may be
 *     negative
 * @param isQuorumFull whether a write would need another member that has no such room
 */
public record DiskLimit(LongSupplier roomBytes, BooleanSupplier isQuorumFull) {
  /** A disk with fewer free inodes has no room, because a member needs new files to go on. */
  public static final int RESERVED_INODES = 64;

  /** What an operator does about a lack of inodes. */
  public static final String INODES_REMEDY = "delete the files of other programs there (see df -i)";

  /** The reserve absorbs pending commands of this size. */
  private static final long UNCOUNTED_BYTES = 4 << 20;

  /** A value is written to the journal, and again to a value file or a snapshot. */
  private static final int COPIES = 2;

  /**
   * Returns the space for the two snapshots after which the journal and dead values are deleted.
   */
  public static long workBytes(KeySpace tree) {
    return 2 * tree.treeHeapBytes();
  }

  /** Whether this member's own disk has no room for more data. */
  public boolean isReached() {
    return roomBytes.getAsLong() < 0;
  }

  /** Estimates the live data at which the disk will be full. */
  public long capacityBytes(KeySpace tree) {
    return tree.treeBytes() + Math.max(0, roomBytes.getAsLong()) / COPIES;
  }

  /**
   * Returns whether the command stores data for which the disks have no room.
   *
   * @param pendingBytes the size of the commands that are proposed but not yet applied
   */
  public boolean refuses(Command command, long pendingBytes) {
    long needed = COPIES * Math.max(0, pendingBytes - UNCOUNTED_BYTES);
    return (roomBytes.getAsLong() < needed || isQuorumFull.getAsBoolean()) && storesData(command);
  }

  /** Overwriting a key counts too, because the history keeps the old value. */
  public static boolean storesData(Command command) {
    return switch (command) {
      case Command.Set set -> !set.refresh();
      case Command.Update update -> !update.refresh();
      case Command.CompareAndSwap swap -> !swap.refresh();
      case Command.Create create -> true;
      case Command.CreateInOrder create -> true;
      case Command.Grant grant -> true;
      case Command.WithCaller withCaller -> storesData(withCaller.command());
      case Command.Operate(KeyOperation operation) -> puts(operation);
      default -> false;
    };
  }

  private static boolean puts(KeyOperation operation) {
    return operation instanceof KeyOperation.Txn txn
        ? txn.success().stream().anyMatch(DiskLimit::puts)
            || txn.failure().stream().anyMatch(DiskLimit::puts)
        : operation instanceof KeyOperation.Put;
  }
}
