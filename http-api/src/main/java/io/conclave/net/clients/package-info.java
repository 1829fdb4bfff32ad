/**
 * Counts what each client of a server holds and does, and divides the shared limits among the
 * clients. Start with {@code ClientTable} and {@code SharedLimit}.
 */
package io.conclave.net.clients;
