package io.conclave.ctl.v3;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.net.grpc.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code role} and its commands. */
@Command(
    name = "role",
    description = "manage roles and their permissions",
    subcommands = {
      RoleGroup.Add.class,
      RoleGroup.Delete.class,
      RoleGroup.Get.class,
      RoleGroup.ListAll.class,
      RoleGroup.Grant.class,
      RoleGroup.Revoke.class
    })
final class RoleGroup {
  /** The types of permissions, by their numbers in the API. */
  private static final List<String> TYPES = List.of("READ", "WRITE", "READWRITE");

  private static final Bytes OPEN_END = Bytes.adopt(new byte[1]);

  /** Reads a role and prints its permissions. */
  static void show(AdminCommand command, String role) throws Failure {
    Message request = Message.of("AuthRoleGetRequest").set("role", Words.bytes(role));
    Message response = command.client().call("Auth/RoleGet", request);
    List<Message> permissions = response.messages("perm");
    Printer printer = command.printer();
    printer.print(
        response,
        () -> {
          command.printLines("Role " + role, "KV Read:");
          command.printLines(lines(permissions, "READ"));
          command.printLines("KV Write:");
          command.printLines(lines(permissions, "WRITE"));
        },
        () -> {
          printer.header(response);
          for (Message permission : permissions) {
            printer.field("PermType", " " + typeOf(permission));
            printer.quotedField("Key", permission.bytes("key"));
            printer.quotedField("RangeEnd", permission.bytes("range_end"));
          }
        });
  }

  private static String typeOf(Message permission) {
    long type = permission.number("permType");
    return type >= 0 && type < TYPES.size() ? TYPES.get((int) type) : Long.toString(type);
  }

  private static String[] lines(List<Message> permissions, String access) {
    return permissions.stream()
        .filter(permission -> typeOf(permission).contains(access))
        .map(permission -> "\t" + describe(permission.bytes("key"), permission.bytes("range_end")))
        .toArray(String[]::new);
  }

  private static String describe(Bytes key, Bytes end) {
    String first = Words.of(key);
    if (end.isEmpty()) {
      return first;
    }
    boolean isPrefix = !key.isEmpty() && KeyRange.prefix(key).end().equals(end);
    return interval(first, end) + (isPrefix ? " (prefix " + first + ")" : "");
  }

  private static String interval(String first, Bytes end) {
    return "[" + first + ", " + (end.equals(OPEN_END) ? "<open ended>" : Words.of(end) + ")");
  }

  /** A command whose only argument is the name of a role. */
  abstract static class RoleCommand extends AdminCommand {
    @Parameters(paramLabel = "NAME", hideParamSyntax = true, description = "the role")
    List<String> arguments = new ArrayList<>();

    final String name() throws Failure {
      return only(arguments, "role " + spec.name() + " command requires role name as its argument");
    }
  }

  @Command(name = "add", description = "add a role")
  static final class Add extends RoleCommand {
    @Override
    void run() throws Failure {
      Message request = Message.of("AuthRoleAddRequest").set("name", Words.bytes(name()));
      print(client().call("Auth/RoleAdd", request), "Role " + name() + " created");
    }
  }

  @Command(name = "delete", description = "delete a role, and take it from its users")
  static final class Delete extends RoleCommand {
    @Override
    void run() throws Failure {
      Message request = Message.of("AuthRoleDeleteRequest").set("role", Words.bytes(name()));
      print(client().call("Auth/RoleDelete", request), "Role " + name() + " deleted");
    }
  }

  @Command(name = "get", description = "show the permissions of a role")
  static final class Get extends RoleCommand {
    @Override
    void run() throws Failure {
      show(this, name());
    }
  }

  @Command(name = "list", description = "list the roles")
  static final class ListAll extends AdminCommand {
    @Parameters(hidden = true)
    List<String> arguments = new ArrayList<>();

    @Override
    void run() throws Failure {
      requireCount(arguments, 0, "role list command requires no arguments");
      Message response = call("Auth/RoleList", "AuthRoleListRequest");
      List<String> roles = response.texts("roles");
      Printer printer = printer();
      printer.print(
          response,
          () -> roles.forEach(printer::line),
          () -> {
            printer.header(response);
            printer.line(
                roles.stream()
                    .map(role -> " " + GoQuoting.quote(Bytes.utf8(role)))
                    .collect(Collectors.joining("", "\"Roles\" :", "")));
          });
    }
  }

  /** A command that names a range of keys. */
  abstract static class PermissionCommand extends AdminCommand {
    @Option(names = "--prefix", description = "all keys that begin with KEY")
    boolean prefix;

    @Option(names = "--from-key", description = "KEY and all keys after it")
    boolean fromKey;

    /** Reads {@code KEY [RANGE_END]}. An empty key stands for the smallest key. */
    final KeyRange range(List<String> words) throws Failure {
      Bytes key = Words.bytes(words.getFirst());
      boolean hasEnd = words.size() > 1 && !key.isEmpty();
      if (hasEnd && (prefix || fromKey)) {
        throw Exit.BAD_ARGUMENTS.because(
            "unexpected endkey argument with " + (prefix ? "--prefix" : "--from-key") + " flag");
      }
      if (prefix && fromKey) {
        throw Exit.BAD_ARGUMENTS.because("--from-key and --prefix flags are mutually exclusive");
      }
      if (prefix || fromKey) {
        return prefix ? KeyRange.prefix(key) : KeyRange.from(key);
      }
      return new KeyRange(
          KeyRange.from(key).key(), hasEnd ? Words.bytes(words.get(1)) : Bytes.EMPTY);
    }
  }

  @Command(name = "grant-permission", description = "let a role read or write keys")
  static final class Grant extends PermissionCommand {
    @Parameters(
        paramLabel = "ROLE TYPE KEY [RANGE_END]",
        hideParamSyntax = true,
        description = "TYPE is read, write or readwrite")
    List<String> arguments = new ArrayList<>();

    @Override
    void run() throws Failure {
      if (arguments.size() < 3) {
        throw Exit.BAD_ARGUMENTS.because(
            "role grant command requires role name, permission type, and key [endkey] as its"
                + " argument");
      }
      String role = arguments.getFirst();
      int type = TYPES.indexOf(arguments.get(1).toUpperCase(Locale.ROOT));
      if (type < 0) {
        throw Exit.BAD_ARGUMENTS.because("invalid permission type: " + arguments.get(1));
      }
      Message permission =
          range(arguments.subList(2, arguments.size())).request("Permission").set("permType", type);
      Message request =
          Message.of("AuthRoleGrantPermissionRequest")
              .set("name", Words.bytes(role))
              .set("perm", permission);
      print(client().call("Auth/RoleGrantPermission", request), "Role " + role + " updated");
    }
  }

  @Command(name = "revoke-permission", description = "take a permission from a role")
  static final class Revoke extends PermissionCommand {
    @Parameters(
        paramLabel = "ROLE KEY [RANGE_END]",
        hideParamSyntax = true,
        description = "the keys as they were granted")
    List<String> arguments = new ArrayList<>();

    @Override
    void run() throws Failure {
      if (arguments.size() < 2) {
        throw Exit.BAD_ARGUMENTS.because(
            "role revoke-permission command requires role name and key [endkey] as its argument");
      }
      String role = arguments.getFirst();
      String key = arguments.get(1);
      KeyRange range = range(arguments.subList(1, arguments.size()));
      Message request =
          range.request("AuthRoleRevokePermissionRequest").set("role", Words.bytes(role));
      String keys = range.end().isEmpty() ? "key " + key : "range " + interval(key, range.end());
      print(
          client().call("Auth/RoleRevokePermission", request),
          "Permission of " + keys + " is revoked from role " + role);
    }
  }
}
