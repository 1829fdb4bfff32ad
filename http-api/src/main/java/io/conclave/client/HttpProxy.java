package io.conclave.client;

import io.conclave.client.ClusterClient.Credentials;
import io.conclave.net.http.MemberUrl;
import java.util.Optional;

/**
 * The address of an HTTP proxy (RFC 9110 §3.7) through which a client connects. The proxy forwards
 * {@code http} requests as they are, and tunnels {@code https} connections.
 *
 * @param credentials the credentials for the proxy itself, which are never sent to an endpoint
 */
public record HttpProxy(MemberUrl url, Optional<Credentials> credentials) {}
