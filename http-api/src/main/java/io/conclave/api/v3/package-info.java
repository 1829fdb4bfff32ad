/**
 * The services of etcd's v3 API, with one class for each. Start at {@code EtcdCalls}, which
 * dispatches the calls. It may use {@code api}, {@code api.auth}, {@code api.keys} and {@code
 * api.v3.response}, but no other API.
 */
package io.conclave.api.v3;
