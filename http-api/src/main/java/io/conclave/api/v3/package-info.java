/**
 * The v3 API of etcd: one class for each gRPC service, and the JSON gateway. Start at {@code
 * EtcdCalls}, which dispatches the calls. It may use {@code api}, {@code api.auth} and {@code
 * api.keys}, but no other API.
 */
package io.conclave.api.v3;
