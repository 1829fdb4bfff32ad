package io.conclave.ctl.v2;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.ctl.connection.Json;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Cluster.ErrorFormat;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Option;
import io.conclave.node.bootstrap.Discovery;
import io.conclave.raft.core.Membership;
import io.conclave.signal.Signals;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Implements the {@code member} commands, {@code discovery new} and {@code cluster-health}. */
public final class MemberCommands {
  private static final String MEMBERS = "/v2/members";
  private static final String ABOUT_REMOVING =
      "https://github.com/coreos/etcd/blob/master/Documentation/runtime-configuration.md"
          + "#remove-a-member";
  private static final Duration BETWEEN_CHECKS = Duration.ofSeconds(10);

  private final Arguments arguments;
  private final Console console;
  private final PrintStream out;

  public MemberCommands(Arguments arguments, Console console) {
    this.arguments = arguments;
    this.console = console;
    this.out = console.out();
  }

  public void list() throws Failure {
    arguments.require(0, "No arguments accepted");
    Cluster cluster = connect();
    List<Json> members = members(cluster);
    String leader;
    try {
      leader = json(cluster.send(Request.get(MEMBERS + "/leader"), true)).at("id").text();
    } catch (Failure none) {
      throw new Failure(none.status(), "Failed to get leader:  " + none.getMessage());
    }
    for (Json member : members) {
      String id = member.at("id").text();
      String name = member.at("name").text();
      String peerUrls = " peerURLs=" + String.join(",", member.at("peerURLs").texts());
      out.println(
          name.isEmpty()
              ? id + "[unstarted]:" + peerUrls
              : id
                  + ": name="
                  + name
                  + peerUrls
                  + " clientURLs="
                  + String.join(",", member.at("clientURLs").texts())
                  + " isLeader="
                  + id.equals(leader));
    }
  }

  public void add() throws Failure {
    arguments.require(2, "Provide a name and a single member peerURL");
    Cluster cluster = connect();
    String name = arguments.positional().getFirst();
    Request request = withUrls("POST", MEMBERS, List.of(arguments.positional().getLast()));
    String id = change(cluster, request).at("id").text();
    out.println("Added member named " + name + " with ID " + id + " to cluster\n");
    List<String> initial = new ArrayList<>();
    for (Json member : members(cluster)) {
      boolean added = member.at("id").text().equals(id);
      for (String url : member.at("peerURLs").texts()) {
        initial.add((added ? name : member.at("name").text()) + "=" + url);
      }
    }
    out.println("ETCD_NAME=" + Json.quote(name));
    out.println("ETCD_INITIAL_CLUSTER=" + Json.quote(String.join(",", initial)));
    out.println("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
  }

  /**
   * Creates a discovery token, and prints the URL to pass to new members as {@code --discovery}.
   */
  public void newDiscovery() throws Failure {
    arguments.require(0, "No arguments accepted");
    long size = arguments.text(Option.SIZE).isEmpty() ? 3 : arguments.number(Option.SIZE);
    if (size < 1 || size > Membership.MEMBERS_MAX) {
      throw Failure.usage("--size takes a number from 1 to " + Membership.MEMBERS_MAX);
    }
    try {
      out.println(Discovery.newToken(connect().client(), (int) size));
    } catch (IOException failed) {
      throw new Failure(Failure.REFUSED, failed.getMessage());
    }
  }

  public void remove() throws Failure {
    arguments.require(1, "Provide a single member ID");
    Cluster cluster = connect();
    String id = arguments.positional().getFirst();
    boolean known = false;
    for (Json member : membersToVerify(cluster)) {
      known |= member.at("id").text().equals(id);
      if (member.at("name").text().equals(id)) {
        String right = "\n\tetcdctl member remove " + member.at("id").text() + "\n";
        console
            .err()
            .println(
                "Found a member named "
                    + id
                    + "; if this is correct, please use its ID, eg:"
                    + right
                    + "For more details, read the documentation at "
                    + ABOUT_REMOVING
                    + "\n");
      }
    }
    if (!known) {
      String text = "Couldn't find a member in the cluster with an ID of " + id + ".";
      throw new Failure(Failure.REFUSED, text);
    }
    Request request = new Request("DELETE", at(id), Map.of(), Bytes.EMPTY);
    try {
      change(cluster, request);
    } catch (Failure refused) {
      String text = "Received an error trying to remove member " + id + ": ";
      throw new Failure(refused.status(), text + refused.getMessage());
    }
    out.println("Removed member " + id + " from cluster");
  }

  private static List<Json> membersToVerify(Cluster cluster) throws Failure {
    try {
      return members(cluster);
    } catch (Failure unknown) {
      String text = "Error while verifying ID against known members: ";
      throw new Failure(unknown.status(), text + unknown.getMessage());
    }
  }

  public void update() throws Failure {
    arguments.require(
        2,
        "Provide an ID and a list of comma separated peerURL"
            + " (0xabcd http://example.com,http://example1.com)");
    Cluster cluster = connect();
    String id = arguments.positional().getFirst();
    List<String> urls = List.of(arguments.positional().getLast().split(",", -1));
    change(cluster, withUrls("PUT", at(id), urls));
    out.println("Updated member with ID " + id + " in cluster");
  }

  /**
   * Implements {@code cluster-health}. One healthy member is enough, since it implies a working
   * majority.
   */
  public void health() throws Failure {
    boolean forever = arguments.is(Option.FOREVER);
    Cluster cluster = Cluster.given(arguments, console, ErrorFormat.IN_DETAIL);
    if (forever) {
      Signals.on("INT", () -> Runtime.getRuntime().halt(0));
    }
    List<Json> members;
    try {
      members = members(cluster);
    } catch (Failure failure) {
      out.println("cluster may be unhealthy: failed to list members");
      throw failure;
    }
    while (true) {
      boolean healthy = false;
      for (Json member : members) {
        healthy |= isHealthy(cluster, member);
      }
      out.println(healthy ? "cluster is healthy" : "cluster is unhealthy");
      if (!forever) {
        if (healthy) {
          return;
        }
        throw new Failure(Failure.UNHEALTHY, "");
      }
      out.println("\nnext check after 10 second...\n");
      if (out.checkError()) {
        return;
      }
      Console.pause(BETWEEN_CHECKS);
    }
  }

  /**
   * Prints and returns a member's health, as reported by the first of its client URLs that
   * responds.
   */
  private boolean isHealthy(Cluster cluster, Json member) {
    String id = member.at("id").text();
    List<String> urls = member.at("clientURLs").texts();
    if (urls.isEmpty()) {
      out.println("member " + id + " is unreachable: no available published client urls");
      return false;
    }
    for (String url : urls) {
      try {
        Json response = Json.parse(cluster.sendTo(url, Request.get("/health")).body());
        boolean healthy = response.at("health").isTrue();
        String word = healthy ? "healthy" : "unhealthy";
        out.println("member " + id + " is " + word + ": got " + word + " result from " + url);
        return healthy;
      } catch (IOException | Failure failure) {
        String why = failure.getMessage();
        out.println("failed to check the health of member " + id + " on " + url + ": " + why);
      }
    }
    String list = String.join(" ", urls);
    out.println("member " + id + " is unreachable: [" + list + "] are all unreachable");
    return false;
  }

  private Cluster connect() throws Failure {
    return Cluster.connect(arguments, console, ErrorFormat.IN_SHORT);
  }

  public static List<Json> members(Cluster cluster) throws Failure {
    return json(cluster.send(Request.get(MEMBERS), true)).at("members").items();
  }

  private static String at(String id) {
    return MEMBERS + "/" + KeyRequestBuilder.encodeSegment(id);
  }

  private static Request withUrls(String method, String target, List<String> urls) {
    return Json.request(method, target, "{\"peerURLs\":" + Json.list(urls) + "}");
  }

  /** Returns the body of a successful response, or fails with the server's error. */
  static Json json(Response response) throws Failure {
    Json body = Json.parseOrNone(response.body());
    if (response.status() / 100 == 2) {
      return body;
    }
    String message = body.at("message").text();
    String unknown = "unexpected status code " + response.status() + " from " + response.endpoint();
    throw new Failure(Failure.REFUSED, message.isEmpty() ? unknown : message);
  }

  /**
   * Sends a membership change. A 401, which means that root is required, is reported without the
   * server's message.
   */
  private static Json change(Cluster cluster, Request request) throws Failure {
    Response response = cluster.send(request, false);
    if (response.status() == 401) {
      throw new Failure(Failure.REFUSED, "unexpected status code 401");
    }
    return json(response);
  }
}
