/**
 * Reads, writes and watches keys on behalf of any API. Start at {@code KeyGateway}. It may use
 * {@code api} and {@code api.auth}, but no single API.
 */
package io.conclave.api.keys;
