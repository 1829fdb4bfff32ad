/**
 * Clients for tests: {@code WireConnection} sends exactly the given bytes over HTTP/1.1, and {@code
 * GrpcClient} makes calls of the v3 API. The tests of http-api compile this package too, so it can
 * use nothing else from the test kit.
 */
package io.conclave.testkit.wire;
