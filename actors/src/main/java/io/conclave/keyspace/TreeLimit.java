package io.conclave.keyspace;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.KeySpace;
import java.util.Optional;

/**
 * The limit on the heap that keys may use on this member. It is checked before a command is
 * proposed, never when one is applied: all members must apply the log identically, whatever their
 * heap sizes.
 *
 * @param bytesMax the maximum of {@link KeySpace#treeBytes}
 */
public record TreeLimit(long bytesMax) {
  private static final long MIB = 1 << 20;

  /**
   * Checks whether {@code command} may be proposed. Deletes and writes that shorten a value always
   * pass.
   *
   * @param tree the newest applied tree
   * @param pendingBytes the size of the commands that are proposed but not yet applied to {@code
   *     tree}
   * @return empty if the command may be proposed, otherwise the error message for the client
   */
  public Optional<String> refusal(KeySpace tree, Command command, long pendingBytes) {
    long bytes = tree.treeBytes();
    if (bytes + pendingBytes <= bytesMax / 2) {
      return Optional.empty();
    }
    long growth = tree.growth(command);
    if (growth == 0 || bytes + pendingBytes + growth <= bytesMax) {
      return Optional.empty();
    }
    return Optional.of(
        ("out of memory for keys: they use %d MiB, the limit is %d MiB, and this write would add %d"
                + " bytes; delete keys, or raise -Xmx in deploy/jvm.options or JAVA_OPTS")
            .formatted(bytes / MIB, bytesMax / MIB, growth));
  }
}
