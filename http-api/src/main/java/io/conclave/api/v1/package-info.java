/**
 * The first API of etcd, below /v1. Start at {@code V1Route}. It may use {@code api}, {@code
 * api.auth} and {@code api.keys}, but no other API.
 */
package io.conclave.api.v1;
