/**
 * Helpers for logging. {@code Causes} finds the underlying cause of an exception, and {@code
 * LogInterval} limits how often a message is repeated. It depends on no other package of Conclave.
 */
package io.conclave.log;
