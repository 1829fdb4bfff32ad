/**
 * The proxy mode, which forwards clients to the members of a cluster. Start at {@code Proxy}. It
 * runs on Netty without an actor system, and may use {@code net}, {@code client} and the
 * subpackages of {@code node}. {@code ProxyTest} and {@code ProxyV3Test} in the testkit test it.
 */
package io.conclave.proxy;
