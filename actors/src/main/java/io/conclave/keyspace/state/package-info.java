/**
 * The replicated state machine. Start at {@code KeySpace}, the immutable state; {@code
 * KeySpaceBatch} applies commands to it. It is pure, and may use all other subpackages of {@code
 * keyspace}.
 */
package io.conclave.keyspace.state;
