/**
 * The Netty event loops and socket settings below HTTP, gRPC and the peer connections. Start at
 * {@code EventLoops}. It is the lowest package of the network layer, and lends its threads to the
 * actors of {@code member}.
 */
package io.conclave.net.transport;
