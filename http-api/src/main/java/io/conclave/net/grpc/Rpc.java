package io.conclave.net.grpc;

import io.conclave.base.Bytes;
import java.util.List;

/**
 * One method of a service. The instances are generated constants, such as {@link KvService#RANGE}.
 *
 * @param <Q> the request
 * @param <R> the response
 */
@SuppressWarnings("UnusedTypeParameter") // the parameters type the calls of clients
public final class Rpc<Q extends Message, R extends Message> {
  private final Service service;
  private final String path;
  private final String name;

  // The types are held by name, so that a start does not load the class of every message.
  private final String request;
  private final String response;

  private final boolean clientStreams;
  private final boolean streams;
  private final boolean isRead;
  private final List<String> gatewayPaths;
  private final int index;

  Rpc(
      Service service,
      String path,
      String request,
      String response,
      boolean clientStreams,
      boolean streams,
      boolean isRead,
      List<String> gatewayPaths,
      int index) {
    this.service = service;
    this.path = path;
    this.name = path.substring(path.indexOf('/') + 1);
    this.request = request;
    this.response = response;
    this.clientStreams = clientStreams;
    this.streams = streams;
    this.isRead = isRead;
    this.gatewayPaths = gatewayPaths;
    this.index = index;
  }

  public Service service() {
    return service;
  }

  /** Returns the gRPC request path with package and service, without the leading slash. */
  public String path() {
    return path;
  }

  public String name() {
    return name;
  }

  public MessageType request() {
    return Schema.type(request);
  }

  public MessageType response() {
    return Schema.type(response);
  }

  /** Whether the client may send any number of requests. */
  public boolean clientStreams() {
    return clientStreams;
  }

  /** Whether the server may send any number of responses; see {@link StreamedCall}. */
  public boolean streams() {
    return streams;
  }

  /** Whether the call never changes anything, so that it may still be refused after it has run. */
  public boolean isRead() {
    return isRead;
  }

  /** Returns its paths at the JSON gateway, behind {@code /v3/}. */
  public List<String> gatewayPaths() {
    return gatewayPaths;
  }

  /** Returns the position among all methods, from 0. */
  public int index() {
    return index;
  }

  /** Decodes a response in a client. */
  @SuppressWarnings("unchecked") // R is the class of the response type.
  public R parseResponse(Bytes bytes) throws MalformedMessage {
    return (R) Protobuf.decodeResponse(response(), bytes);
  }

  @Override
  public String toString() {
    return path;
  }
}
