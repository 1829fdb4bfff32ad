/**
 * The blocking gRPC client of conclavectl. Start at {@code Client}. It has its own small HTTP/2
 * implementation, because loading Netty takes longer than a whole command
 * (docs/adr/0006-http-client.md). It may use {@code ctl.process} and the classes of {@code net}
 * that need no Pekko. The testkit tests it through the commands, in {@code V3CommandLineTest},
 * {@code LongRunningCommandsTest} and {@code Http1ProxyTest}.
 */
package io.conclave.ctl.grpc;
