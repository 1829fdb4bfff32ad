/**
 * A lease of v3 ({@code Lease}), and the rule for when it expires ({@code LeaseClock}). It is pure,
 * and may use {@code keyspace.key}.
 */
package io.conclave.keyspace.lease;
