package io.conclave.ctl.archive.store;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;

final class S3TransportTest {
  @Test
  @Timeout(60)
  void anUploadThatNobodyReadsTimesOut() throws IOException {
    byte[] body = new byte[32 << 20];
    try (var deaf = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        var transport = new S3Transport(Map.of(), null, Duration.ofMillis(200))) {
      var head =
          SdkHttpRequest.builder()
              .method(SdkHttpMethod.PUT)
              .uri(URI.create("http://localhost:" + deaf.getLocalPort()))
              .putHeader("Content-Length", "" + body.length)
              .build();
      var upload =
          HttpExecuteRequest.builder()
              .request(head)
              .contentStreamProvider(ContentStreamProvider.fromByteArrayUnsafe(body))
              .build();
      assertThrows(SocketTimeoutException.class, transport.prepareRequest(upload)::call);
    }
  }
}
