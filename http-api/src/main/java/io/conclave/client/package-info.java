/**
 * A small blocking HTTP client for a cluster. Start at {@code ClusterClient}, which fails over
 * between endpoints. It may use those classes of {@code net} that need no Pekko, so that the
 * command line starts fast.
 */
package io.conclave.client;
