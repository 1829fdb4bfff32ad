package io.conclave.ctl.archive.store;

import io.conclave.client.AnyAddress;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.function.Supplier;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLSocketFactory;
import org.jspecify.annotations.Nullable;

/**
 * Opens the direct connections to one S3 server. {@link HttpURLConnection} tries only the first
 * address of a name, so this class looks for another one after a failure. The SDK's retry then uses
 * it. Thread-safe.
 */
final class AddressChoice {
  private final String host;
  private final int port;
  private final Supplier<SSLSocketFactory> tls;
  private volatile @Nullable Detour detour;

  AddressChoice(URI server, Supplier<SSLSocketFactory> tls) {
    this.host = server.getHost();
    this.port =
        server.getPort() >= 0 ? server.getPort() : server.getScheme().equals("https") ? 443 : 80;
    this.tls = tls;
  }

  HttpURLConnection open(URI target) throws IOException {
    Detour other = detour;
    if (target.getScheme().equals("https")) {
      var secure = (HttpsURLConnection) target.toURL().openConnection();
      secure.setSSLSocketFactory(other == null ? tls.get() : other);
      return secure;
    }
    // Every server must accept the request line that a proxy gets (RFC 9112, section 3.2.2).
    return (HttpURLConnection)
        (other == null
            ? target.toURL().openConnection()
            : target.toURL().openConnection(new Proxy(Proxy.Type.HTTP, other.address)));
  }

  /** Chooses the address for further connections. Blocks for about {@code timeoutMillis}. */
  void onFailure(int timeoutMillis) {
    try {
      choose(InetAddress.getAllByName(host), timeoutMillis);
    } catch (UnknownHostException unknown) {
      detour = null;
    }
  }

  void choose(InetAddress[] all, int timeoutMillis) {
    Detour next = null;
    try (var unconnected = new Socket(Proxy.NO_PROXY)) {
      if (all.length > 1) {
        try (Socket probe = AnyAddress.connect(unconnected, all, port, timeoutMillis)) {
          next = new Detour(new InetSocketAddress(probe.getInetAddress(), port), tls.get());
        }
      }
    } catch (IOException noneAccepts) {
      // The retry reports the failure of the first address.
    }
    detour = next;
  }

  /** Makes sockets that connect to one address. Java adds TLS to them, and checks the name. */
  private static final class Detour extends SSLSocketFactory {
    private final InetSocketAddress address;
    private final SSLSocketFactory tls;

    Detour(InetSocketAddress address, SSLSocketFactory tls) {
      this.address = address;
      this.tls = tls;
    }

    @Override
    public Socket createSocket() {
      return new Socket(Proxy.NO_PROXY) {
        @Override
        public void connect(SocketAddress first, int timeoutMillis) throws IOException {
          super.connect(address, timeoutMillis);
        }
      };
    }

    @Override
    public Socket createSocket(Socket connected, String host, int port, boolean closes)
        throws IOException {
      return tls.createSocket(connected, host, port, closes);
    }

    @Override
    public Socket createSocket(String host, int port) throws IOException {
      return tls.createSocket(host, port);
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress from, int fromPort)
        throws IOException {
      return tls.createSocket(host, port, from, fromPort);
    }

    @Override
    public Socket createSocket(InetAddress host, int port) throws IOException {
      return tls.createSocket(host, port);
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress from, int fromPort)
        throws IOException {
      return tls.createSocket(host, port, from, fromPort);
    }

    @Override
    public String[] getDefaultCipherSuites() {
      return tls.getDefaultCipherSuites();
    }

    @Override
    public String[] getSupportedCipherSuites() {
      return tls.getSupportedCipherSuites();
    }
  }
}
