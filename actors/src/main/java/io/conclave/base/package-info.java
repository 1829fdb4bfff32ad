/**
 * Immutable bytes, binary encoding and invariant checks, which all other packages use. Start at
 * {@code Bytes}. It depends only on java.base.
 */
package io.conclave.base;
