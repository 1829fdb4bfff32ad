/**
 * The v2 API of etcd: keys, members, users and statistics. Start at {@code KeysRoute}. It may use
 * {@code api}, {@code api.auth} and {@code api.keys}, but no other API.
 */
package io.conclave.api.v2;
