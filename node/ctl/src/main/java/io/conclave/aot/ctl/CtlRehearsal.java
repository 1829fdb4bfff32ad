package io.conclave.aot.ctl;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.aot.TrainingCertificates;
import io.conclave.client.DnsCache;
import io.conclave.ctl.Conclavectl;
import io.conclave.ctl.connection.TlsWarmUp;
import io.conclave.ctl.process.BriefCommands;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Words;
import io.conclave.node.log.LogbackFile;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.DataOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLServerSocket;

/**
 * The training run for the AOT cache with which the launcher starts {@code conclavectl}
 * (docs/adr/0005-aot-cache.md). The build runs typical commands against a stub member. Only startup
 * speed depends on it.
 */
final class CtlRehearsal {
  private static final int BACKLOG = 50;
  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int END_STREAM = 1;
  private static final int END_HEADERS = 4;

  private static final String NODE =
      "{\"key\":\"/a\",\"value\":\"1\",\"modifiedIndex\":5,\"createdIndex\":4}";

  private static final List<String> COMMANDS =
      List.of(
          "get /a",
          "get --quorum -o json /a",
          "get -o extended /a",
          "set /a 1 --ttl 5 --swap-with-value 2",
          "mk /a 1",
          "update /a 1",
          "mkdir /a",
          "rm /a",
          "ls --recursive --sort -p /",
          "watch --after-index 3 /a",
          "exec-watch /a",
          "get",
          "get --nosuch",
          "put a 1 --command-timeout 5s --prev-kv",
          "get a --prefix -w json",
          "get a --prefix --limit 1 -w fields",
          "del a",
          "txn",
          "lease list",
          "member list -w table",
          "member list",
          "get a",
          "get a --user u:p",
          "get a --prefix --keys-only",
          "endpoint status",
          "endpoint health",
          "cluster-health",
          "history a",
          "du",
          "put --help",
          "--help");

  private static final List<String> TLS_COMMANDS = List.of("get /a", "put a 1", "endpoint health");

  private CtlRehearsal() {}

  /**
   * Starts the stub and runs the commands. An exception here would also occur in real use.
   *
   * @param words the directory and the name of the cache
   */
  public static void main(String[] words)
      throws IOException, GeneralSecurityException, InterruptedException {
    boolean isPlain = words[1].equals("plain");
    if (isPlain) {
      System.setProperty("java.security.properties", words[0] + "/plain.security"); // as launch.sh
    }
    DnsCache.shorten();
    LogbackFile.selectForCommand();
    InetAddress loopback = InetAddress.getLoopbackAddress();
    rehearse(new ServerSocket(0, BACKLOG, loopback), "http://localhost", List.of());
    if (!isPlain) {
      rehearseTls(Path.of(words[0]), "RSA", 2048);
      rehearseTls(Path.of(words[0]), "EC", 256);
      TlsWarmUp.start();
    }
    // A class that the cache lacks makes the JVM open a jar, so this covers what only main does.
    Conclavectl.prepare(Words.ofProcess(new String[] {"get"}));
  }

  private static void rehearseTls(Path directory, String algorithm, int bits)
      throws IOException, GeneralSecurityException, InterruptedException {
    try (var files = TrainingCertificates.issue(directory, algorithm, bits)) {
      String own = files.own().toString();
      var sockets = files.context().getServerSocketFactory();
      var server =
          (SSLServerSocket)
              sockets.createServerSocket(0, BACKLOG, InetAddress.getLoopbackAddress());
      server.setNeedClientAuth(true);
      rehearse(
          server,
          algorithm.equals("EC") ? "https://localhost" : "https://127.0.0.1",
          List.of(
              "--ca-file", files.authority().toString(), "--cert-file", own, "--key-file", own));
    }
  }

  private static void rehearse(ServerSocket server, String host, List<String> flags)
      throws IOException {
    try (server;
        var nowhere = new PrintStream(PrintStream.nullOutputStream(), false, UTF_8)) {
      String url = host + ":" + server.getLocalPort();
      Thread.ofPlatform().daemon().start(() -> serve(server, url));
      for (String command : flags.isEmpty() ? COMMANDS : TLS_COMMANDS) {
        var in = new ByteArrayInputStream("value\n".getBytes(UTF_8));
        Map<String, String> variables = Map.of("ETCDCTL_ENDPOINTS", url);
        List<String> line = new ArrayList<>(flags);
        line.addAll(List.of(command.split(" ")));
        if (!BriefCommands.ARE_ALONE || BriefCommands.NAMES.contains(command.split(" ")[0])) {
          for (Console.Name name : Console.Name.values()) {
            Conclavectl.run(line, new Console(in, nowhere, nowhere, variables).named(name));
          }
        }
      }
    }
  }

  private static void serve(ServerSocket server, String url) {
    while (!server.isClosed()) {
      try (Socket client = server.accept()) {
        var in = new BufferedReader(new InputStreamReader(client.getInputStream(), ISO_8859_1));
        String first = in.readLine();
        if (first.startsWith("PRI ")) {
          serveGrpc(in, new DataOutputStream(client.getOutputStream()));
          continue;
        }
        int length = 0;
        for (String line = in.readLine(); !line.isEmpty(); line = in.readLine()) {
          if (line.startsWith("Content-Length: ")) {
            length = Integer.parseInt(line.substring("Content-Length: ".length()));
          }
        }
        in.skip(length);
        client.getOutputStream().write(response(first, url).getBytes(ISO_8859_1));
      } catch (IOException ended) {
        // The client closed the connection, or the training run has ended.
      }
    }
  }

  /**
   * Responds to each gRPC call of a connection with an empty header, and to a read of keys or
   * members also with one empty element.
   */
  private static void serveGrpc(BufferedReader in, DataOutputStream out) throws IOException {
    in.skip("\r\nSM\r\n\r\n".length()); // the rest of the preface
    frame(out, SETTINGS, 0, 0, "");
    boolean isRead = false;
    while (true) {
      int length = number(in, 3);
      int type = number(in, 1);
      int flags = number(in, 1);
      int stream = number(in, 4);
      var payload = new StringBuilder();
      while (payload.length() < length) {
        payload.append((char) number(in, 1));
      }
      if (type == HEADERS) {
        isRead = payload.indexOf("KV/Range") >= 0 || payload.indexOf("/MemberList") >= 0;
      } else if (type == DATA && flags == END_STREAM) {
        String message = isRead ? "\n\0\22\0" : "\n\0";
        frame(out, HEADERS, END_HEADERS, stream, "\210"); // :status 200
        frame(out, DATA, 0, stream, "\0\0\0\0" + (char) message.length() + message);
        frame(out, HEADERS, END_HEADERS | END_STREAM, stream, "\0\13grpc-status\1" + "0");
      }
    }
  }

  private static int number(BufferedReader in, int bytes) throws IOException {
    int number = 0;
    for (int i = 0; i < bytes; i++) {
      int next = in.read();
      if (next < 0) {
        throw new EOFException();
      }
      number = number << 8 | next;
    }
    return number;
  }

  private static void frame(DataOutputStream out, int type, int flags, int stream, String payload)
      throws IOException {
    out.writeInt(payload.length() << 8 | type);
    out.write(flags);
    out.writeInt(stream);
    out.writeBytes(payload);
  }

  private static String response(String request, String url) {
    String body =
        request.startsWith("GET /v2/members")
            ? "{\"members\":[{\"id\":\"1\",\"name\":\"a\",\"peerURLs\":[],\"clientURLs\":[\""
                + url
                + "\"]}]}"
            : request.contains("recursive=true")
                ? "{\"action\":\"get\",\"node\":{\"dir\":true,\"nodes\":[" + NODE + "]}}"
                : "{\"action\":\"set\",\"node\":" + NODE + ",\"prevNode\":" + NODE + "}";
    return "HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nX-Etcd-Index: 5\r\n"
        + "X-Etcd-Cluster-Id: 1\r\n"
        + "Transfer-Encoding: chunked\r\n\r\n"
        + Integer.toHexString(body.length())
        + "\r\n"
        + body
        + "\r\n0\r\n\r\n";
  }
}
