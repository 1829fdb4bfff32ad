package io.conclave.testkit.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLConnection;
import java.net.UnknownHostException;
import java.util.Base64;
import java.util.Optional;
import java.util.Scanner;

/**
 * An endpoint under load.
 *
 * @param label its name in the report
 * @param address the address to connect to
 * @param from the local address to connect from, if a specific one is needed
 * @param authority the value of the Host header
 * @param credentials the value of the Authorization header; empty for none
 * @param tls whether to use TLS, with the JVM's default context
 * @param grpcPath the method that is called over gRPC; empty for requests over HTTP/1.1
 */
record Target(
    String label,
    InetSocketAddress address,
    Optional<InetSocketAddress> from,
    String authority,
    String credentials,
    boolean tls,
    String grpcPath) {
  /**
   * Reads a URL such as {@code http://127.0.0.1:2379}, or {@code http://USER:PASSWORD@HOST:PORT}.
   *
   * @throws IllegalArgumentException when it is no http or https URL of a host that resolves, or
   *     the host is not this machine and {@code allowRemote} is false
   */
  static Target parse(String url, String label, boolean allowRemote) {
    URI uri = URI.create(url);
    boolean hasPath =
        uri.getPath() != null && !uri.getPath().isEmpty() && !uri.getPath().equals("/");
    boolean tls = "https".equals(uri.getScheme());
    if (!tls && !"http".equals(uri.getScheme()) || uri.getHost() == null || hasPath) {
      throw new IllegalArgumentException("not of the form http://HOST:PORT: " + url);
    }
    int port = uri.getPort() < 0 ? (tls ? 443 : 80) : uri.getPort();
    String host = uri.getHost().replaceAll("^\\[|]$", "");
    InetAddress address;
    try {
      address = InetAddress.getByName(host);
    } catch (UnknownHostException e) {
      throw new IllegalArgumentException("cannot resolve the host of " + url, e);
    }
    if (!address.isLoopbackAddress() && !allowRemote) {
      throw new IllegalArgumentException(
          url + " is not this machine; add --allow-remote to put load on another machine");
    }
    String authority = uri.getHost() + ":" + port;
    String credentials = uri.getUserInfo() == null ? "" : basic(uri.getUserInfo());
    return new Target(
        label.isEmpty() ? authority : label,
        new InetSocketAddress(address, port),
        Optional.empty(),
        authority,
        credentials,
        tls,
        "");
  }

  /**
   * Returns this target with other credentials and another local address.
   *
   * @param login USER:PASSWORD
   */
  Target as(String login, InetSocketAddress from) {
    return new Target(label, address, Optional.of(from), authority, basic(login), tls, grpcPath);
  }

  /** Returns this target for calls of a gRPC method. */
  Target calling(String grpcPath) {
    return new Target(label, address, from, authority, credentials, tls, grpcPath);
  }

  /** Returns the server's CPU time so far from its metrics, or NaN if they lack it. */
  double processorSeconds() {
    return metric("process_cpu_seconds_total");
  }

  /** Returns the server's resident memory from its metrics, or NaN if they lack it. */
  double residentBytes() {
    return metric("process_resident_memory_bytes");
  }

  URI url() {
    return URI.create((tls ? "https" : "http") + "://" + authority);
  }

  /** Returns a metric that has no labels, or NaN if the server lacks it. */
  double metric(String name) {
    URI metrics = url().resolve("/metrics");
    try {
      URLConnection connection = metrics.toURL().openConnection();
      // Only the measured connections stay open.
      connection.setRequestProperty("Connection", "close");
      return metric(name, connection);
    } catch (IOException none) {
      return Double.NaN;
    }
  }

  private static double metric(String name, URLConnection metrics) throws IOException {
    try (InputStream in = metrics.getInputStream();
        Scanner text = new Scanner(in, UTF_8)) {
      String line = text.findWithinHorizon("(?m)^" + name + " [0-9.eE+]+", 0);
      return line == null ? Double.NaN : Double.parseDouble(line.split(" ")[1]);
    }
  }

  private static String basic(String login) {
    return "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8));
  }
}
