package io.conclave.member.peer;

/**
 * Thrown instead of the tree of a received snapshot that does not fit beside the member's old tree,
 * in the heap or on the disk. The member has to drop its tree, and start again from its disk.
 */
public final class TreeNotLoaded extends RuntimeException {
  private static final long serialVersionUID = 1;
}
