package io.conclave.api.v3;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.api.routes.TestServer;
import io.conclave.net.grpc.GrpcClient;
import io.conclave.net.grpc.Message;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** A member that serves v3 to all tests of a class, and a client of it. */
public final class V3Server implements BeforeAllCallback, AfterAllCallback {
  private TestServer server;
  private GrpcClient client;

  @Override
  public void beforeAll(ExtensionContext context) throws InterruptedException {
    server = TestServer.start("conclave.http.v3 = on");
    client = new GrpcClient(server.clientPort());
  }

  @Override
  public void afterAll(ExtensionContext context) {
    client.close();
    server.close();
  }

  public TestServer server() {
    return server;
  }

  public GrpcClient client() {
    return client;
  }

  /**
   * Makes a call that has to succeed, and returns its response.
   *
   * @param path the full gRPC path, including package and service
   */
  public Message call(String path, Message request) throws Exception {
    GrpcClient.ReceivedResponse answer = client.call(path, request);
    assertEquals("0", answer.status(), answer.text());
    return answer.as(request.type().name().replace("Request", "Response"));
  }
}
