/**
 * Clients for tests: {@code WireConnection} sends exactly the given bytes over HTTP/1.1, and {@code
 * GrpcClient} makes calls of the v3 API. They use no other package of the test kit.
 */
package io.conclave.testkit.wire;
