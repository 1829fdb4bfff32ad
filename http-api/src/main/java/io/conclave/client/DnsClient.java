package io.conclave.client;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.concurrent.TimeoutException;
import org.xbill.DNS.DClass;
import org.xbill.DNS.Flags;
import org.xbill.DNS.Message;
import org.xbill.DNS.Name;
import org.xbill.DNS.PTRRecord;
import org.xbill.DNS.Rcode;
import org.xbill.DNS.Record;
import org.xbill.DNS.ResolverConfig;
import org.xbill.DNS.ReverseMap;
import org.xbill.DNS.SRVRecord;
import org.xbill.DNS.Section;
import org.xbill.DNS.SimpleResolver;
import org.xbill.DNS.TextParseException;
import org.xbill.DNS.Type;
import org.xbill.DNS.WireParseException;

/**
 * Looks up DNS SRV records (RFC 2782) and PTR records. dnsjava sends each query, and repeats it
 * over TCP if the response is truncated; this class chooses the names and the servers. A lookup
 * returns all records or fails, because a founder that mistook part of its cluster for all of it
 * would found a different cluster. Not thread-safe.
 */
final class DnsClient {
  /** The datagram size that queries announce with EDNS (RFC 6891). It avoids IP fragmentation. */
  private static final int DATAGRAM_BYTES = 1232;

  /** The end of dnsjava's message for a response that consists of a header only. */
  private static final String NO_QUESTION = "question section missing";

  /** The timeout of one query to one server. It is the default of resolv.conf(5). */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /** The number of rounds through all servers. It is the default of resolv.conf(5). */
  private static final int ATTEMPTS = 2;

  private final Settings settings;

  /** The name servers, starting with the one that responded last. */
  private final List<InetSocketAddress> servers;

  /**
   * @param search the domains that are appended to a relative name
   * @param dotsMin a name with at least this many dots is tried as it is first, any other name last
   */
  record Settings(
      List<InetSocketAddress> servers,
      List<String> search,
      int dotsMin,
      Duration timeout,
      int attempts) {
    /**
     * Returns the full names that {@code name} may stand for, in the order in which to try them.
     */
    List<String> candidates(String name) {
      if (name.endsWith(".")) {
        return List.of(name);
      }
      List<String> candidates = new ArrayList<>();
      for (String domain : search) {
        candidates.add(name + "." + domain);
      }
      boolean isLong = name.chars().filter(c -> c == '.').count() >= dotsMin;
      candidates.add(isLong ? 0 : candidates.size(), name);
      return candidates;
    }
  }

  /** The host and port of one SRV record. */
  record Target(String host, int port) {}

  /** Signals the response code REFUSED: the servers that were asked do not serve that name. */
  private static final class Refused extends IOException {
    private static final long serialVersionUID = 1;

    private Refused(String message) {
      super(message);
    }
  }

  DnsClient(Settings settings) {
    this.settings = settings;
    this.servers = new ArrayList<>(settings.servers());
  }

  /**
   * Returns a client with the servers and the search list that this machine has now. Only one
   * thread may read them at a time, because dnsjava shares its parsers.
   */
  static synchronized DnsClient ofMachine() throws IOException {
    try {
      ResolverConfig machine = new ResolverConfig();
      List<String> search = machine.searchPath().stream().map(name -> name.toString(true)).toList();
      return new DnsClient(
          new Settings(machine.servers(), search, machine.ndots(), TIMEOUT, ATTEMPTS));
    } catch (NoSuchElementException incomplete) {
      throw new IOException(
          "/etc/resolv.conf has a line 'nameserver' without an address: delete it", incomplete);
    }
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
            found.add(targets(lookUp(candidates.get(domain), Type.SRV)));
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
    return services.stream().map(service -> List.<Target>of()).toList();
  }

  /** Returns the names in all PTR records of an address. */
  List<String> namesOf(InetAddress address) throws IOException {
    return lookUp(ReverseMap.fromAddress(address).toString(), Type.PTR).stream()
        .filter(PTRRecord.class::isInstance)
        .map(pointer -> ((PTRRecord) pointer).getTarget().toString(true))
        .toList();
  }

  private List<Record> lookUp(String name, int type) throws IOException {
    Record question = question(name, type);
    List<String> problems = new ArrayList<>();
    boolean allRefused = true;
    for (int attempt = 0; attempt < settings.attempts(); attempt++) {
      for (InetSocketAddress server : List.copyOf(servers)) {
        try {
          List<Record> answers = answers(exchange(server, question));
          servers.remove(server);
          servers.addFirst(server);
          return answers;
        } catch (IOException failed) {
          allRefused &= failed instanceof Refused;
          problems.add("name server " + server.getHostString() + ": " + describe(failed));
        }
      }
    }
    String problem =
        "the DNS lookup of %s failed: %s"
            .formatted(name, String.join("; ", problems.stream().distinct().toList()));
    throw allRefused ? new Refused(problem) : new IOException(problem);
  }

  private static Record question(String name, int type) throws IOException {
    try {
      Name absolute = Name.fromString(name.replaceFirst("\\.*$", "."));
      return Record.newRecord(absolute, type, DClass.IN);
    } catch (TextParseException invalid) {
      throw new IOException(name + " is not a valid DNS name", invalid);
    }
  }

  /**
   * Returns a server's response. The query uses EDNS, because without it Consul returns three
   * records and does not flag the truncation. It is repeated without EDNS for old servers that
   * reject it, some of which respond with a header only.
   */
  private Message exchange(InetSocketAddress server, Record question) throws IOException {
    if (server.isUnresolved()) {
      throw new IOException("no such host");
    }
    SimpleResolver resolver = new SimpleResolver(server);
    resolver.setTimeout(settings.timeout());
    resolver.setEDNS(0, DATAGRAM_BYTES, 0);
    try {
      Message response = resolver.send(Message.newQuery(question));
      if (response.getRcode() != Rcode.FORMERR && response.getRcode() != Rcode.NOTIMP) {
        return response;
      }
    } catch (WireParseException malformed) {
      if (!String.valueOf(malformed.getMessage()).endsWith(NO_QUESTION)) {
        throw malformed;
      }
    }
    resolver.setEDNS(-1);
    return resolver.send(Message.newQuery(question));
  }

  private static List<Record> answers(Message response) throws IOException {
    switch (response.getRcode()) {
      case Rcode.NOERROR, Rcode.NXDOMAIN -> {}
      case Rcode.REFUSED -> throw new Refused("refused");
      case Rcode.SERVFAIL -> throw new IOException("server failure");
      default -> throw new IOException("error " + Rcode.string(response.getRcode()));
    }
    if (response.getHeader().getFlag(Flags.TC)) {
      throw new IOException("the response is truncated even over TCP");
    }
    return response.getSection(Section.ANSWER);
  }

  private static List<Target> targets(List<Record> answers) {
    List<Target> targets = new ArrayList<>();
    for (Record each : answers) {
      // A CNAME may come first. The root as a target means "no such service".
      if (each instanceof SRVRecord service && !service.getTarget().equals(Name.root)) {
        targets.add(new Target(service.getTarget().toString(true), service.getPort()));
      }
    }
    return targets;
  }

  private static String describe(IOException failure) {
    boolean timedOut =
        failure instanceof SocketTimeoutException || failure.getCause() instanceof TimeoutException;
    return switch (failure) {
      case IOException any when timedOut -> "the query timed out";
      case PortUnreachableException unreachable -> "the port is unreachable";
      case ConnectException refused ->
          "the response is truncated, and the retry over TCP failed: " + failure.getMessage();
      case WireParseException malformed -> "the response is malformed: " + failure.getMessage();
      default -> failure.getMessage();
    };
  }
}
