/**
 * The JSON gateway of the v3 API, over HTTP and WebSocket. Start at {@code GatewayRoute}. It may
 * use {@code api}, and reaches the services only through {@code Calls}.
 */
package io.conclave.api.v3.gateway;
