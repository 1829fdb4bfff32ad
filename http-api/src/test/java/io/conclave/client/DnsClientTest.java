package io.conclave.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.client.DnsClient.Settings;
import io.conclave.client.DnsClient.Target;
import io.conclave.loopback.FreePort;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.PTRRecord;
import org.xbill.DNS.Section;

/** Against name servers that say what a test wants. */
final class DnsClientTest {
  private static final String SERVICE = "_etcd-server._tcp.test";
  private static final List<Target> THREE =
      List.of(new Target("m1.test", 1), new Target("m2.test", 2), new Target("m3.test", 3));
  private static final int SERVER_FAILURE = 2;
  private static final int NO_SUCH_NAME = 3;
  private static final int REFUSED = 5;
  private static final short REFUSAL = (short) 0x8001;

  private final List<AutoCloseable> open = new ArrayList<>();

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : open) {
      one.close();
    }
  }

  @Test
  void allNamesOfAnAddressAreFound() throws Exception {
    try (var server = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
      server.setSoTimeout(60_000);
      DnsClient client = client(List.of(server.getLocalSocketAddress()), List.of());
      var names = new FutureTask<>(() -> client.namesOf(InetAddress.getByName("192.0.2.1")));
      Thread.startVirtualThread(names);
      var query = new DatagramPacket(new byte[999], 999);
      server.receive(query);
      var message = new Message(query.getData());
      Name asked = message.getQuestion().getName();
      assertEquals("1.2.0.192.in-addr.arpa.", asked.toString());
      message.getHeader().setFlag(Flags.QR);
      for (String name : List.of("a.test.", "b.test.")) {
        message.addRecord(
            new PTRRecord(asked, DClass.IN, 1, Name.fromString(name)), Section.ANSWER);
      }
      query.setData(message.toWire());
      server.send(query);
      assertEquals(List.of("a.test", "b.test"), names.get());
    }
  }

  @Test
  void allTargetsAreFound() throws Exception {
    assertEquals(THREE, find(client(new Server(3, 0)), SERVICE));
    assertEquals(List.of(), find(client(new Server(3, 0)), "_etcd-server._tcp.other"));
  }

  @Test
  void aPartOfTheAnswerIsNone() throws Exception {
    Server truncating = new Server(1, 0);
    DnsClient client = client(truncating);
    String problem = assertThrows(IOException.class, () -> find(client, SERVICE)).getMessage();
    assertTrue(problem.contains("the response is truncated"), problem);
    truncating.listen();
    assertEquals(THREE, find(client, SERVICE));
  }

  @Test
  void theNextServerIsAskedWhenOneFails() throws Exception {
    Server failing = new Server(3, SERVER_FAILURE);
    assertEquals(THREE, find(client(failing, new Server(3, 0)), SERVICE));
    DnsClient client = client(failing);
    String problem = assertThrows(IOException.class, () -> find(client, SERVICE)).getMessage();
    assertTrue(problem.endsWith("server failure"), problem);
  }

  /** As Consul does: without a word that there are more. */
  @Test
  void allTargetsAreAskedForWhereSmallDatagramsGetAFew() throws Exception {
    Server sparing = new Server(3, 0);
    sparing.toldToOld = 1;
    assertEquals(THREE, find(client(sparing), SERVICE));
    sparing.old = true;
    assertEquals(THREE.subList(0, 1), find(client(sparing), SERVICE));
  }

  @Test
  void aSilentServerIsAskedLastFromThenOn() throws Exception {
    DatagramSocket silent = new DatagramSocket(0, InetAddress.getLoopbackAddress());
    open.add(silent);
    Server other = new Server(3, 0);
    var both =
        List.of(
            (InetSocketAddress) silent.getLocalSocketAddress(),
            (InetSocketAddress) other.address());
    DnsClient client = new DnsClient(new Settings(both, List.of(), 1, Duration.ofMillis(500), 100));
    assertEquals(THREE, find(client, SERVICE));
    assertEquals(THREE, find(client, SERVICE));
    // The client asks both in turn until one responds in time. The second lookup begins with the
    // other server, which therefore has one query more, however often it was late.
    silent.setSoTimeout(1);
    assertTrue(other.queries.get() >= 2);
    for (int i = 1; i < other.queries.get(); i++) {
      silent.receive(new DatagramPacket(new byte[99], 99));
    }
    assertThrows(IOException.class, () -> silent.receive(new DatagramPacket(new byte[99], 99)));
  }

  @Test
  void anInvalidNameIsNotSent() throws Exception {
    Server server = new Server(3, 0);
    for (String name : List.of("a..test", "x".repeat(64) + ".test", "abc.".repeat(70))) {
      String problem =
          assertThrows(IOException.class, () -> find(client(server), name)).getMessage();
      assertEquals(name + " is not a valid DNS name", problem);
    }
    assertEquals(0, server.queries.get());
  }

  @Test
  void aShortNameIsSearchedFor() throws Exception {
    Server server = new Server(3, 0);
    List<String> search = List.of("elsewhere", "test");
    DnsClient client = client(List.of(server.address()), search);
    assertEquals(THREE, find(client, "_etcd-server._tcp"));
    assertEquals(List.of(), find(client, "_etcd-server._tcp."));
  }

  /** Few clusters have records for both https and http; a dead domain must not matter to them. */
  @Test
  void oneServiceIsEnoughToSearchNoOtherDomain() throws Exception {
    DnsClient client = client(List.of(new Server(3, 0).address()), List.of("dead"));
    assertEquals(
        List.of(List.of(), THREE), client.find(List.of("_etcd-server-ssl._tcp.test", SERVICE)));
    assertThrows(IOException.class, () -> find(client, "_etcd-server._tcp.other"));
  }

  @Test
  void aRefusedServiceIsNotThereIfTheDomainHasAnother() throws Exception {
    DnsClient client = client(new Server(3, REFUSED));
    assertEquals(
        List.of(List.of(), THREE), client.find(List.of("_etcd-server-ssl._tcp.test", SERVICE)));
    assertThrows(IOException.class, () -> find(client, "_etcd-server-ssl._tcp.test"));
  }

  @Test
  void aNameWithEnoughDotsIsTriedBeforeTheSearchList() {
    var read = new Settings(List.of(), List.of("b.test", "c.test"), 2, Duration.ZERO, 1);
    assertEquals(List.of("x.b.test", "x.c.test", "x"), read.candidates("x"));
    assertEquals(List.of("x.y.z", "x.y.z.b.test", "x.y.z.c.test"), read.candidates("x.y.z"));
    assertEquals(List.of("x."), read.candidates("x."));
  }

  private static List<Target> find(DnsClient client, String service) throws IOException {
    return client.find(List.of(service)).getFirst();
  }

  private static DnsClient client(Server... servers) {
    List<java.net.SocketAddress> addresses = new ArrayList<>();
    for (Server server : servers) {
      addresses.add(server.address());
    }
    return client(addresses, List.of());
  }

  private static DnsClient client(
      List<? extends java.net.SocketAddress> servers, List<String> search) {
    List<InetSocketAddress> all = servers.stream().map(InetSocketAddress.class::cast).toList();
    return new DnsClient(new Settings(all, search, 1, Duration.ofMinutes(1), 2));
  }

  /** Knows {@link #THREE}; tells them in datagrams as far as it is set, and whole over TCP. */
  private final class Server {
    /** Its port must also be free for TCP, which one that the system chooses need not be. */
    private final DatagramSocket socket =
        new DatagramSocket(FreePort.take(), InetAddress.getLoopbackAddress());

    private final AtomicInteger queries = new AtomicInteger();
    private final int told;
    private final int code;

    /** It refuses what came with RFC 6891; so many targets it tells whoever goes without. */
    private volatile boolean old;

    private volatile int toldToOld = THREE.size();

    Server(int told, int code) throws IOException {
      this.told = told;
      this.code = code;
      open.add(socket);
      Thread.startVirtualThread(() -> {
        try {
          while (true) {
            var packet = new DatagramPacket(new byte[999], 999);
            socket.receive(packet);
            queries.incrementAndGet();
            ByteBuffer query = ByteBuffer.wrap(packet.getData());
            boolean extended = query.getShort(10) > 0;
            byte[] answer =
                old && extended
                    ? ByteBuffer.allocate(12).putShort(query.getShort(0)).putShort(REFUSAL).array()
                    : answer(query, extended ? told : toldToOld);
            socket.send(new DatagramPacket(answer, answer.length, packet.getSocketAddress()));
          }
        } catch (IOException closed) {
          // The end of the test.
        }
      });
    }

    java.net.SocketAddress address() {
      return socket.getLocalSocketAddress();
    }

    void listen() throws IOException {
      var listener = new ServerSocket(socket.getLocalPort(), 9, InetAddress.getLoopbackAddress());
      open.add(listener);
      Thread.startVirtualThread(() -> {
        try (Socket client = listener.accept()) {
          var in = new DataInputStream(client.getInputStream());
          byte[] query = new byte[in.readUnsignedShort()];
          in.readFully(query);
          byte[] answer = answer(ByteBuffer.wrap(query), THREE.size());
          var out = new DataOutputStream(client.getOutputStream());
          out.writeShort(answer.length);
          out.write(answer);
          in.read();
        } catch (IOException closed) {
          // The end of the test.
        }
      });
    }

    private byte[] answer(ByteBuffer query, int count) {
      int end = 12;
      while (query.get(end) != 0) {
        end += query.get(end) + 1;
      }
      byte[] question = new byte[end + 5 - 12];
      query.get(12, question);
      String name = new String(question, ISO_8859_1);
      boolean known = name.contains("_etcd-server\u0004_tcp\u0004test\0");
      boolean dead = name.contains("\u0004dead\0");
      int unknown = code == 0 ? NO_SUCH_NAME : code;
      int result = dead ? SERVER_FAILURE : known && code != SERVER_FAILURE ? 0 : unknown;
      int records = result == 0 ? count : 0;
      ByteBuffer answer = ByteBuffer.allocate(512);
      answer.putShort(query.getShort(0));
      boolean truncated = result == 0 && count < THREE.size() && !old;
      answer.put((byte) (truncated ? 0x82 : 0x80)).put((byte) result);
      answer.putShort((short) 1).putShort((short) records).putInt(0).put(question);
      for (Target target : THREE.subList(0, records)) {
        byte[] first = target.host().substring(0, 2).getBytes(ISO_8859_1);
        answer.putShort((short) 0xc00c).putShort((short) 33).putShort((short) 1).putInt(60);
        answer.putShort((short) 11).putInt(0).putShort((short) target.port());
        // "test" stands behind "_etcd-server" and "_tcp" in the question.
        answer.put((byte) 2).put(first).putShort((short) (0xc000 | 12 + 13 + 5));
      }
      byte[] bytes = new byte[answer.position()];
      answer.get(0, bytes);
      return bytes;
    }
  }
}
