/**
 * Assembles all APIs into the URL space of a port. Start at {@code Apis}; {@code PeerRoutes} serves
 * the peer port. It may use all other packages of this module.
 */
package io.conclave.api.routes;
