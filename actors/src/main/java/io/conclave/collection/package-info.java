/**
 * Collections for immutable state: {@code OrderedMap} is a persistent B+tree, and {@code LazyList}
 * reads its elements from such state on demand. It is pure, and depends only on {@code base}.
 */
package io.conclave.collection;
