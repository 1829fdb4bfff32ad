package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.ctl.v3.command.GoQuoting;
import io.conclave.ctl.v3.command.Printer;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.net.grpc.AuthRoleAddRequest;
import io.conclave.net.grpc.AuthRoleDeleteRequest;
import io.conclave.net.grpc.AuthRoleGetRequest;
import io.conclave.net.grpc.AuthRoleGetResponse;
import io.conclave.net.grpc.AuthRoleGrantPermissionRequest;
import io.conclave.net.grpc.AuthRoleListRequest;
import io.conclave.net.grpc.AuthRoleListResponse;
import io.conclave.net.grpc.AuthRoleRevokePermissionRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.Permission;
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
public final class RoleGroup {
  /** The types of permissions, by their numbers in the API. */
  private static final List<String> TYPES = List.of("READ", "WRITE", "READWRITE");

  /** Reads a role and prints its permissions. */
  static void show(AdminCommand command, String role) throws Failure {
    AuthRoleGetRequest request = new AuthRoleGetRequest().role(Words.bytes(role));
    AuthRoleGetResponse response = command.client().call(AuthService.ROLE_GET, request);
    List<Permission> permissions = response.perm();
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
          for (Permission permission : permissions) {
            printer.field("PermType", " " + typeOf(permission));
            printer.quotedField("Key", permission.key());
            printer.quotedField("RangeEnd", permission.rangeEnd());
          }
        });
  }

  private static String typeOf(Permission permission) {
    long type = permission.permTypeNumber();
    return type >= 0 && type < TYPES.size() ? TYPES.get((int) type) : Long.toString(type);
  }

  private static String[] lines(List<Permission> permissions, String access) {
    return permissions.stream()
        .filter(permission -> typeOf(permission).contains(access))
        .map(permission -> "\t" + describe(permission.key(), permission.rangeEnd()))
        .toArray(String[]::new);
  }

  private static String describe(Bytes key, Bytes end) {
    String first = Words.of(key);
    if (end.isEmpty()) {
      return first;
    }
    boolean isPrefix = !key.isEmpty() && key.prefixEnd().equals(end);
    return interval(first, end) + (isPrefix ? " (prefix " + first + ")" : "");
  }

  private static String interval(String first, Bytes end) {
    return "["
        + first
        + ", "
        + (end.equals(KeyRange.ALL.end()) ? "<open ended>" : Words.of(end) + ")");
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
    public void run() throws Failure {
      AuthRoleAddRequest request = new AuthRoleAddRequest().name(Words.bytes(name()));
      print(client().call(AuthService.ROLE_ADD, request), "Role " + name() + " created");
    }
  }

  @Command(name = "delete", description = "delete a role, and take it from its users")
  static final class Delete extends RoleCommand {
    @Override
    public void run() throws Failure {
      AuthRoleDeleteRequest request = new AuthRoleDeleteRequest().role(Words.bytes(name()));
      print(client().call(AuthService.ROLE_DELETE, request), "Role " + name() + " deleted");
    }
  }

  @Command(name = "get", description = "show the permissions of a role")
  static final class Get extends RoleCommand {
    @Override
    public void run() throws Failure {
      show(this, name());
    }
  }

  @Command(name = "list", description = "list the roles")
  static final class ListAll extends AdminCommand {
    @Parameters(hidden = true)
    List<String> arguments = new ArrayList<>();

    @Override
    public void run() throws Failure {
      requireCount(arguments, 0, "role list command requires no arguments");
      AuthRoleListResponse response =
          client().call(AuthService.ROLE_LIST, new AuthRoleListRequest());
      List<String> roles = response.roles();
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
      if (key.isEmpty()) {
        return prefix || fromKey ? KeyRange.ALL : KeyRange.of(KeyRange.ALL.key());
      }
      return Operation.range(words.stream().map(Words::bytes).toList(), prefix, fromKey);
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
    public void run() throws Failure {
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
      KeyRange range = range(arguments.subList(2, arguments.size()));
      Permission permission =
          new Permission().key(range.key()).rangeEnd(range.end()).permTypeNumber(type);
      AuthRoleGrantPermissionRequest request =
          new AuthRoleGrantPermissionRequest().name(Words.bytes(role)).perm(permission);
      print(client().call(AuthService.ROLE_GRANT_PERMISSION, request), "Role " + role + " updated");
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
    public void run() throws Failure {
      if (arguments.size() < 2) {
        throw Exit.BAD_ARGUMENTS.because(
            "role revoke-permission command requires role name and key [endkey] as its argument");
      }
      String role = arguments.getFirst();
      String key = arguments.get(1);
      KeyRange range = range(arguments.subList(1, arguments.size()));
      var request =
          new AuthRoleRevokePermissionRequest()
              .key(range.key())
              .rangeEnd(range.end())
              .role(Words.bytes(role));
      String keys = range.end().isEmpty() ? "key " + key : "range " + interval(key, range.end());
      print(
          client().call(AuthService.ROLE_REVOKE_PERMISSION, request),
          "Permission of " + keys + " is revoked from role " + role);
    }
  }
}
