package io.conclave.api.v3;

import io.conclave.api.routes.TestServer;
import io.conclave.testkit.wire.GrpcClient;
import java.io.IOException;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** A member that serves v3 to all tests of a class, and a client of it. */
public final class V3Server implements BeforeAllCallback, AfterAllCallback {
  private TestServer server;
  private GrpcClient client;

  @Override
  public void beforeAll(ExtensionContext context) throws IOException {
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
}
