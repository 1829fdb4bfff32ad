/**
 * The immutable tree that holds the keys of all APIs, with the walks and edits on it. Start at
 * {@code Directory}. It is pure, and may use {@code keyspace.command} and the packages below that.
 * Code outside the key space may use only {@code StoredNode}.
 */
package io.conclave.keyspace.tree;
