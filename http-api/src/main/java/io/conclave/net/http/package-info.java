/**
 * Connects the HTTP server to Pekko HTTP's routes and their handlers, and holds the budgets for
 * their bodies. Start at {@code HttpServer} and {@code RouteHandler}; {@code HostedHandler} runs
 * the same handlers in Pekko's own server. It may use the packages of {@code net} except {@code
 * net.grpc}, and no API.
 */
package io.conclave.net.http;
