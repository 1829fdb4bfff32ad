/**
 * Assembles all APIs for the URLs of a member. Start at {@code Routes}, which shows the whole URL
 * space; {@code Apis} constructs its handlers, and {@code RootHandlers} provides it to the servers.
 * It may use all other packages of this module.
 */
package io.conclave.api.routes;
