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
import io.conclave.diagnosis.AccessWarning;
import io.conclave.diagnosis.Diagnosis;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;

/** Implements the {@code user}, {@code role} and {@code auth} commands with the v2 auth API. */
public final class AuthCommands {
  private static final String USERS = "/v2/auth/users";
  private static final String ROLES = "/v2/auth/roles";
  private static final String ENABLE = "/v2/auth/enable";
  private static final String GUEST = "guest";
  private static final String NO_GUEST =
      "There is no role guest, so anonymous clients have no access at all.";

  private final Arguments arguments;
  private final Console console;
  private final PrintStream out;

  public AuthCommands(Arguments arguments, Console console) {
    this.arguments = arguments;
    this.console = console;
    this.out = console.out();
  }

  public void listUsers() throws Failure {
    arguments.require(0, "No arguments accepted");
    for (Json user : get(connect(), USERS).at("users").items()) {
      out.println(user.at("user").text());
    }
  }

  /**
   * Prints a user's roles. Like etcdctl 2.3.8, it prints one extra space per role before the names.
   */
  public void getUser() throws Failure {
    String name = user();
    Json user = get(connect(), at(USERS, name));
    List<Json> roles = user.at("roles").items();
    out.println("User: " + user.at("user").text());
    out.print("Roles: " + " ".repeat(roles.size()));
    out.println(String.join(" ", roles.stream().map(role -> role.at("role").text()).toList()));
  }

  public void addUser() throws Failure {
    String given = user();
    int colon = given.indexOf(':');
    String name = colon < 0 ? given : given.substring(0, colon);
    Cluster cluster = connect();
    Response known = cluster.send(Request.get(at(USERS, name)), true);
    if (known.status() == 200) {
      throw new Failure(Failure.REFUSED, "User " + name + " already exists");
    }
    String password = colon < 0 ? console.secret("New password: ") : given.substring(colon + 1);
    cluster.restartDeadline();
    put(cluster, at(USERS, name), password(name, password));
    out.println("User " + name + " created");
  }

  public void changePassword() throws Failure {
    String name = user();
    Cluster cluster = connect();
    get(cluster, at(USERS, name));
    String password = console.secret("New password: ");
    cluster.restartDeadline();
    put(cluster, at(USERS, name), password(name, password));
    out.println("Password updated");
  }

  public void removeUser() throws Failure {
    String name = user();
    delete(at(USERS, name));
    out.println("User " + name + " removed");
  }

  /**
   * Grants roles to a user, or revokes them.
   *
   * @param change {@code grant} or {@code revoke}
   */
  public void changeRoles(String change) throws Failure {
    List<String> roles = arguments.all(Option.ROLES);
    if (roles.isEmpty()) {
      throw new Failure(Failure.REFUSED, "No roles specified; please use `-roles`");
    }
    String name = user();
    Cluster cluster = connect();
    get(cluster, at(USERS, name));
    String body = "{\"user\":" + Json.quote(name) + ",\"" + change + "\":" + Json.list(roles) + "}";
    put(cluster, at(USERS, name), body);
    out.println("User " + name + " updated");
  }

  public void listRoles() throws Failure {
    arguments.require(0, "No arguments accepted");
    Response response = connect().send(Request.get(ROLES), true);
    if (response.status() == 401) {
      throw new Failure(Failure.REFUSED, "unexpected status code 401");
    }
    for (Json role : MemberCommands.json(response).at("roles").items()) {
      out.println(role.at("role").text());
    }
  }

  public void getRole() throws Failure {
    String name = role();
    Json role = get(connect(), at(ROLES, name));
    Json keys = role.at("permissions").at("kv");
    out.println("Role: " + role.at("role").text());
    out.println("KV Read:");
    keys.at("read").texts().forEach(pattern -> out.println("\t" + pattern));
    out.println("KV Write:");
    keys.at("write").texts().forEach(pattern -> out.println("\t" + pattern));
  }

  public void addRole() throws Failure {
    String name = role();
    Cluster cluster = connect();
    if (cluster.send(Request.get(at(ROLES, name)), true).status() == 200) {
      throw new Failure(Failure.REFUSED, "Role " + name + " already exists");
    }
    String nothing = ",\"permissions\":{\"kv\":{\"read\":null,\"write\":null}}}";
    put(cluster, at(ROLES, name), "{\"role\":" + Json.quote(name) + nothing);
    out.println("Role " + name + " created");
  }

  public void removeRole() throws Failure {
    String name = role();
    delete(at(ROLES, name));
    out.println("Role " + name + " removed");
  }

  /**
   * Grants a role a permission, or revokes it.
   *
   * @param change {@code grant} or {@code revoke}
   */
  public void changePermissions(String change) throws Failure {
    String path = arguments.text(Option.PATH).orElse("");
    if (path.isEmpty()) {
      throw new Failure(Failure.REFUSED, "No path specified; please use `-path`");
    }
    String clean = KeyRequestBuilder.clean(path);
    if (!clean.equals(path)) {
      String text = "Not canonical path; please use `-path=" + clean + "`";
      throw new Failure(Failure.REFUSED, text);
    }
    boolean both = arguments.is(Option.READWRITE);
    boolean read = arguments.is(Option.READ);
    boolean write = arguments.is(Option.WRITE);
    if ((both ? 1 : 0) + (read ? 1 : 0) + (write ? 1 : 0) != 1) {
      String text = "Please specify exactly one of -read, -write or -readwrite";
      throw new Failure(Failure.REFUSED, text);
    }
    String name = role();
    Cluster cluster = connect();
    Response known = cluster.send(Request.get(at(ROLES, name)), true);
    boolean lacksGuest = name.equals(GUEST) && known.status() == 404;
    if (!lacksGuest) {
      MemberCommands.json(known);
    }
    String list = Json.list(List.of(path));
    String keys =
        "{\"kv\":{\"read\":"
            + (read || both ? list : "null")
            + ",\"write\":"
            + (write || both ? list : "null")
            + "}}";
    put(
        cluster,
        at(ROLES, name),
        "{\"role\":" + Json.quote(name) + ",\"" + change + "\":" + keys + "}");
    if (lacksGuest && change.equals("revoke")) {
      console
          .err()
          .println(NO_GUEST + " To let them read, run: role grant guest --path '/*' --read");
    }
    out.println("Role " + name + " updated");
  }

  public void enable() throws Failure {
    arguments.require(0, "No arguments accepted");
    Cluster cluster = connect();
    change(cluster, new Request("PUT", ENABLE, Map.of(), Bytes.EMPTY));
    out.println("Authentication Enabled");
    out.flush();
    cluster.restartDeadline();
    try {
      AccessWarning.line(cluster.withoutDebug().send(Request.get(Diagnosis.PATH), true))
          .ifPresent(console.err()::println);
    } catch (Failure | IOException unknown) {
      console
          .err()
          .println("Warning: anonymous clients may still have access: run 'conclavectl doctor'.");
    }
  }

  public void disable() throws Failure {
    arguments.require(0, "No arguments accepted");
    delete(ENABLE);
    out.println("Authentication Disabled");
  }

  private String user() throws Failure {
    arguments.require(1, "Please provide a username");
    return arguments.positional().getFirst();
  }

  private String role() throws Failure {
    arguments.require(1, "Please provide a role name");
    return arguments.positional().getFirst();
  }

  private Cluster connect() throws Failure {
    Cluster cluster = Cluster.connect(arguments, console, ErrorFormat.IN_SHORT);
    cluster.trace("Cluster-Endpoints: " + cluster.list(", "));
    return cluster;
  }

  private static Json get(Cluster cluster, String target) throws Failure {
    return MemberCommands.json(cluster.send(Request.get(target), true));
  }

  private static void put(Cluster cluster, String target, String body) throws Failure {
    change(cluster, Json.request("PUT", target, body));
  }

  private void delete(String target) throws Failure {
    change(connect(), new Request("DELETE", target, Map.of(), Bytes.EMPTY));
  }

  /** Sends a change as not repeatable, because the server would reject a second attempt. */
  private static void change(Cluster cluster, Request request) throws Failure {
    MemberCommands.json(cluster.send(request, false));
  }

  private static String at(String list, String name) {
    return list + "/" + KeyRequestBuilder.encodeSegment(name);
  }

  private static String password(String name, String password) {
    return "{\"user\":" + Json.quote(name) + ",\"password\":" + Json.quote(password) + "}";
  }
}
