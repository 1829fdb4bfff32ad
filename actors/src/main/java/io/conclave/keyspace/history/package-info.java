/**
 * The past changes, for watches and for reads at older revisions: {@code EventHistory} for v1 and
 * v2, and {@code ChangeHistory} for v3. {@code UsageSearch} sums keys and changes by prefix. The
 * package is pure, and may use {@code keyspace.tree} and the packages below that.
 */
package io.conclave.keyspace.history;
