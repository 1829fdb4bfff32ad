/**
 * A raw HTTP/1.1 client that sends exactly the given bytes. Start at {@code WireConnection}. It
 * uses no other package of the test kit.
 */
package io.conclave.testkit.wire;
