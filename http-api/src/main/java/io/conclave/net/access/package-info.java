/**
 * The access log: one line of JSON for each request of a client. Start with {@code AccessLog}.
 * {@code EveryCallLoggedTest} tests it with each call.
 */
package io.conclave.net.access;
