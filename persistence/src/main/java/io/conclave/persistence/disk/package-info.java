/** Durable writes and free space. Start at {@code DurableFiles}. It may use {@code actors}. */
package io.conclave.persistence.disk;
