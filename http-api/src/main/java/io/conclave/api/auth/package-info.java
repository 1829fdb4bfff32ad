/**
 * Authenticates clients by password, certificate or token, and applies the access rules for all
 * APIs. Start at {@code AccessControl}. It may use {@code api} and {@code net}, but no single API.
 */
package io.conclave.api.auth;
