/**
 * The requests to the key space and their results, which the APIs build and read. Start at {@code
 * Command} and {@code Outcome}. It is pure, and may use {@code keyspace.key}, {@code
 * keyspace.lease} and {@code auth}.
 */
package io.conclave.keyspace.command;
