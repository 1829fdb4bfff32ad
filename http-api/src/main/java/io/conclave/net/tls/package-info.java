/**
 * Loads certificates and keys, reloads them when they change, and verifies peers by the rules that
 * etcd has. Start at {@code TlsFiles} and {@code ServerTls}. It may use {@code net.transport}.
 */
package io.conclave.net.tls;
