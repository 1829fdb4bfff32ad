/**
 * Users, roles and permissions as immutable values that are replicated with the key space. {@code
 * AuthState} applies changes, and {@code AccessRule} decides whether a caller may make a request.
 * It is pure, and depends only on {@code base} and {@code collection}.
 */
package io.conclave.auth;
