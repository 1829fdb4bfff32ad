package io.conclave.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Looks up DNS SRV records (RFC 2782). The JDK's own client does not report whether a response is
 * complete, and a founder that mistook part of its cluster for all of it would found a different
 * cluster. The JDK's client also ignores the search list. Not thread-safe.
 */
final class DnsClient {
  private static final int SRV = 33;
  private static final int INTERNET = 1;

  /** The EDNS record that announces the datagram size this client accepts (RFC 6891). */
  private static final byte[] LARGE_DATAGRAMS = {0, 0, 41, 4, (byte) 0xd0, 0, 0, 0, 0, 0, 0};

  private static final int HEAD_BYTES = 12;
  private static final int DATAGRAM_BYTES_MAX = 4 << 10;
  private static final int LABEL_BYTES_MAX = 63;
  private static final int NAME_BYTES_MAX = 255;
  private static final int NO_ERROR = 0;
  private static final int FORMAT_ERROR = 1;
  private static final int NO_SUCH_NAME = 3;
  private static final int NOT_IMPLEMENTED = 4;
  private static final int REFUSED = 5;
  private static final List<String> CODES =
      List.of("", "format error", "server failure", "", "not implemented", "refused");

  private final ResolvConf settings;

  /** The name servers, starting with the one that responded last. */
  private final List<InetSocketAddress> servers;

  /** The host and port of one SRV record. */
  record Target(String host, int port) {}

  /** Signals that every name server responded with REFUSED: none of them serves that name. */
  private static final class Refused extends IOException {
    private static final long serialVersionUID = 1;

    private Refused(String message) {
      super(message);
    }
  }

  DnsClient(ResolvConf settings) {
    this.settings = settings;
    this.servers = new ArrayList<>(settings.servers());
  }

  /**
   * Looks up the SRV records of related services, in no particular order. The first search domain
   * that has records for any of the services is used for all. If one service is found, another that
   * all name servers refuse counts as absent, because dnsmasq refuses names that are not in its
   * list.
   *
   * @param services names in the same domain, each with the same number of dots
   * @return one list for each service, empty if that service does not exist
   * @throws IOException if the records cannot be determined, or not completely
   */
  List<List<Target>> find(List<String> services) throws IOException {
    List<List<String>> names = services.stream().map(settings::candidates).toList();
    IOException failed = null;
    for (int domain = 0; domain < names.getFirst().size(); domain++) {
      try {
        List<List<Target>> found = new ArrayList<>();
        for (List<String> candidates : names) {
          try {
            found.add(lookUp(candidates.get(domain)));
          } catch (Refused unknown) {
            failed = unknown;
            found.add(List.of());
          }
        }
        if (!found.stream().allMatch(List::isEmpty)) {
          return found;
        }
      } catch (IOException unanswered) {
        failed = unanswered;
      }
    }
    if (failed != null) {
      throw failed;
    }
    return services.stream().map(_ -> List.<Target>of()).toList();
  }

  private List<Target> lookUp(String name) throws IOException {
    byte[] question = question(name);
    List<String> problems = new ArrayList<>();
    for (int attempt = 0; attempt < settings.attempts(); attempt++) {
      for (InetSocketAddress server : List.copyOf(servers)) {
        try {
          List<Target> targets = targets(exchange(server, question), question);
          servers.remove(server);
          servers.addFirst(server);
          return targets;
        } catch (SocketTimeoutException silent) {
          problems.add("name server " + server.getHostString() + " does not answer");
        } catch (IOException failed) {
          problems.add("name server " + server.getHostString() + ": " + failed.getMessage());
        }
      }
    }
    String problem =
        "DNS does not tell about %s: %s"
            .formatted(name, String.join("; ", problems.stream().distinct().toList()));
    throw problems.stream().allMatch(each -> each.endsWith(CODES.get(REFUSED)))
        ? new Refused(problem)
        : new IOException(problem);
  }

  private static byte[] question(String name) throws IOException {
    var bytes = new ByteArrayOutputStream();
    for (String label : name.replaceFirst("\\.*$", "").split("\\.", -1)) {
      if (label.isEmpty() || label.length() > LABEL_BYTES_MAX) {
        throw new IOException(name + " is no name of DNS");
      }
      bytes.write(label.length());
      bytes.write(label.getBytes(ISO_8859_1));
    }
    bytes.write(new byte[] {0, 0, SRV, 0, INTERNET});
    if (bytes.size() > NAME_BYTES_MAX) {
      throw new IOException(name + " is no name of DNS");
    }
    return bytes.toByteArray();
  }

  /**
   * Returns a complete response. The query uses EDNS, because without it Consul returns three
   * records and does not flag the truncation. It is repeated without EDNS for old servers that
   * reject it.
   */
  private ByteBuffer exchange(InetSocketAddress server, byte[] question) throws IOException {
    ByteBuffer response = exchange(server, question, true);
    int code = code(response);
    return code == FORMAT_ERROR || code == NOT_IMPLEMENTED
        ? exchange(server, question, false)
        : response;
  }

  private ByteBuffer exchange(InetSocketAddress server, byte[] question, boolean extended)
      throws IOException {
    byte[] tail = extended ? LARGE_DATAGRAMS : new byte[0];
    ByteBuffer query = ByteBuffer.allocate(HEAD_BYTES + question.length + tail.length);
    // recursion desired
    query.putShort((short) new SecureRandom().nextInt()).putShort((short) 0x0100);
    query.putShort((short) 1).putInt(0).putShort((short) (extended ? 1 : 0));
    query.put(question).put(tail);
    ByteBuffer response = byDatagram(server, query.array(), question);
    boolean isTruncated = (response.get(2) & 2) != 0;
    if (!isTruncated) {
      return response;
    }
    try {
      return byStream(server, query.array(), question);
    } catch (IOException closed) {
      String problem = "only a part of the answer came, and the whole can't be fetched by TCP: ";
      throw new IOException(problem + closed.getMessage(), closed);
    }
  }

  private ByteBuffer byDatagram(InetSocketAddress server, byte[] query, byte[] question)
      throws IOException {
    long deadline = System.nanoTime() + settings.timeout().toNanos();
    try (var socket = new DatagramSocket()) {
      socket.connect(server);
      socket.send(new DatagramPacket(query, query.length));
      var packet = new DatagramPacket(new byte[DATAGRAM_BYTES_MAX], DATAGRAM_BYTES_MAX);
      while (true) {
        long left = (deadline - System.nanoTime()) / 1_000_000;
        if (left <= 0) {
          throw new SocketTimeoutException();
        }
        socket.setSoTimeout((int) left);
        packet.setLength(DATAGRAM_BYTES_MAX);
        socket.receive(packet);
        ByteBuffer response = ByteBuffer.wrap(packet.getData(), 0, packet.getLength()).slice();
        if (isResponseTo(response, query, question)) {
          return response;
        }
      }
    }
  }

  private ByteBuffer byStream(InetSocketAddress server, byte[] query, byte[] question)
      throws IOException {
    int timeoutMillis = (int) settings.timeout().toMillis();
    try (var socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(server, timeoutMillis);
      socket.setSoTimeout(timeoutMillis);
      var out = new ByteArrayOutputStream();
      new DataOutputStream(out).writeShort(query.length);
      out.write(query);
      socket.getOutputStream().write(out.toByteArray());
      var in = new DataInputStream(socket.getInputStream());
      byte[] bytes = new byte[in.readUnsignedShort()];
      in.readFully(bytes);
      ByteBuffer response = ByteBuffer.wrap(bytes);
      if (!isResponseTo(response, query, question)) {
        throw new IOException("it answers something else");
      }
      return response;
    }
  }

  /** Returns whether the message responds to this query, and is neither stale nor spoofed. */
  private static boolean isResponseTo(ByteBuffer response, byte[] query, byte[] question) {
    int end = HEAD_BYTES + question.length;
    return response.remaining() >= HEAD_BYTES
        && response.get(0) == query[0]
        && response.get(1) == query[1]
        && response.get(2) < 0
        && (code(response) == FORMAT_ERROR
            || response.remaining() >= end
                && Arrays.equals(response.array(), HEAD_BYTES, end, query, HEAD_BYTES, end));
  }

  private static int code(ByteBuffer response) {
    return response.get(3) & 15;
  }

  private static List<Target> targets(ByteBuffer response, byte[] question) throws IOException {
    int code = code(response);
    if (code != NO_ERROR && code != NO_SUCH_NAME) {
      throw new IOException(code < CODES.size() ? CODES.get(code) : "error " + code);
    }
    List<Target> targets = new ArrayList<>();
    try {
      int count = Short.toUnsignedInt(response.getShort(6));
      response.position(HEAD_BYTES + question.length);
      for (int i = 0; i < count; i++) {
        name(response);
        int type = response.getShort();
        response.position(response.position() + 6); // class and time to live
        int end = Short.toUnsignedInt(response.getShort()) + response.position();
        if (type == SRV) { // a CNAME may come first
          response.getInt(); // priority and weight
          int port = Short.toUnsignedInt(response.getShort());
          String host = name(response);
          if (!host.isEmpty()) { // an empty target means "no such service"
            targets.add(new Target(host, port));
          }
        }
        response.position(end);
      }
    } catch (BufferUnderflowException | IllegalArgumentException broken) {
      throw new IOException("its answer is broken", broken);
    }
    return targets;
  }

  /** Reads a domain name, whose suffix may be a compression pointer to an earlier offset. */
  private static String name(ByteBuffer message) {
    var name = new StringBuilder();
    int behind = -1;
    for (int length = message.get(); length != 0; length = message.get()) {
      if (length < 0) {
        int pointer = message.position() - 1;
        int at = (length & 0x3f) << 8 | message.get() & 0xff;
        if (at >= pointer) {
          throw new IllegalArgumentException("a name that stands further down");
        }
        behind = behind < 0 ? message.position() : behind;
        message.position(at);
      } else {
        byte[] label = new byte[length];
        message.get(label);
        name.append(name.isEmpty() ? "" : ".").append(new String(label, ISO_8859_1));
      }
      if (name.length() > NAME_BYTES_MAX) {
        throw new IllegalArgumentException("a name without an end");
      }
    }
    if (behind >= 0) {
      message.position(behind);
    }
    return name.toString();
  }
}
