/**
 * Connects the HTTP server to handlers that use Pekko HTTP's requests and responses, and holds the
 * budgets for their bodies. Start at {@code HttpServer} and {@code RequestHandler}. It may use the
 * packages of {@code net} except {@code net.grpc}, and no API.
 */
package io.conclave.net.http;
