package io.conclave.ctl.v3.etcd;

import io.conclave.base.Bytes;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthUserAddRequest;
import io.conclave.net.grpc.AuthUserChangePasswordRequest;
import io.conclave.net.grpc.AuthUserDeleteRequest;
import io.conclave.net.grpc.AuthUserGetRequest;
import io.conclave.net.grpc.AuthUserGetResponse;
import io.conclave.net.grpc.AuthUserGrantRoleRequest;
import io.conclave.net.grpc.AuthUserListRequest;
import io.conclave.net.grpc.AuthUserListResponse;
import io.conclave.net.grpc.AuthUserRevokeRoleRequest;
import io.conclave.net.grpc.UserAddOptions;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code user} and its commands. */
@Command(
    name = "user",
    description = "manage users and their roles",
    subcommands = {
      UserGroup.Add.class,
      UserGroup.Delete.class,
      UserGroup.Get.class,
      UserGroup.ListAll.class,
      UserGroup.Passwd.class,
      UserGroup.GrantRole.class,
      UserGroup.RevokeRole.class
    })
public final class UserGroup {
  /** A command whose only argument is the name of a user. */
  abstract static class UserCommand extends AdminCommand {
    @Parameters(paramLabel = "NAME", hideParamSyntax = true, description = "the user")
    List<String> arguments = new ArrayList<>();

    final String name() throws Failure {
      return only(arguments, "user " + spec.name() + " command requires user name as its argument");
    }
  }

  /** A command that reads a new password. */
  abstract static class PasswordCommand extends UserCommand {
    private static final int PASSWORD_BYTES_MAX = 64 << 10;

    @Option(
        names = "--interactive",
        description = "prompt twice; if false, read the password from standard input (true)")
    Boolean interactive;

    final Bytes readPassword(String name) throws Failure {
      if (Boolean.FALSE.equals(interactive)) {
        return firstWordOfInput();
      }
      String password = console().secret("Password of " + name + ": ");
      if (password.isEmpty()) {
        throw Exit.BAD_ARGUMENTS.because("empty password");
      }
      if (!password.equals(
          console().secret("Type password of " + name + " again for confirmation: "))) {
        throw Exit.BAD_ARGUMENTS.because("given passwords are different");
      }
      return Words.bytes(password);
    }

    /**
     * Like etcdctl, stops at the first space, so that a script sets the same password with both.
     */
    private Bytes firstWordOfInput() throws Failure {
      var word = new ByteArrayOutputStream();
      try {
        for (int next = console().in().read();
            next >= 0 && next != '\n';
            next = console().in().read()) {
          if (next != ' ' && next != '\t' && next != '\r') {
            word.write(next);
          } else if (word.size() > 0) {
            break;
          }
          if (word.size() > PASSWORD_BYTES_MAX) {
            throw Exit.BAD_ARGUMENTS.because(
                "the password on standard input is longer than " + PASSWORD_BYTES_MAX + " bytes");
          }
        }
      } catch (IOException broken) {
        throw Exit.IO.because("cannot read the password: " + broken.getMessage());
      }
      return Bytes.adopt(word.toByteArray());
    }
  }

  @Command(name = "add", description = "add a user; NAME:PASSWORD avoids the prompt")
  static final class Add extends PasswordCommand {
    @Option(
        names = "--new-user-password",
        paramLabel = "PASSWORD",
        description = "the password; NAME may then contain colons")
    String password = "";

    @Option(names = "--no-password", description = "the user logs in only with a certificate")
    boolean noPassword;

    @Override
    public void run() throws Failure {
      String name = name();
      int colon = name.indexOf(':');
      Bytes secret;
      if (noPassword) {
        secret = Bytes.EMPTY;
      } else if (!password.isEmpty()) {
        secret = Words.bytes(password);
      } else if (colon < 0) {
        secret = readPassword(name);
      } else if (colon == 0) {
        throw Exit.BAD_ARGUMENTS.because("empty user name is not allowed");
      } else {
        secret = Words.bytes(name.substring(colon + 1));
        name = name.substring(0, colon);
      }
      AuthUserAddRequest request =
          new AuthUserAddRequest()
              .name(Words.bytes(name))
              .password(secret)
              .options(new UserAddOptions().noPassword(noPassword));
      print(client().call(AuthService.USER_ADD, request), "User " + name + " created");
    }
  }

  @Command(name = "passwd", description = "change the password of a user")
  static final class Passwd extends PasswordCommand {
    @Override
    public void run() throws Failure {
      AuthUserChangePasswordRequest request =
          new AuthUserChangePasswordRequest()
              .name(Words.bytes(name()))
              .password(readPassword(name()));
      print(client().call(AuthService.USER_CHANGE_PASSWORD, request), "Password updated");
    }
  }

  @Command(name = "delete", description = "delete a user")
  static final class Delete extends UserCommand {
    @Override
    public void run() throws Failure {
      AuthUserDeleteRequest request = new AuthUserDeleteRequest().name(Words.bytes(name()));
      print(client().call(AuthService.USER_DELETE, request), "User " + name() + " deleted");
    }
  }

  @Command(name = "get", description = "show the roles of a user")
  static final class Get extends UserCommand {
    @Option(names = "--detail", description = "also show the permissions of each role")
    boolean detail;

    @Override
    public void run() throws Failure {
      AuthUserGetRequest request = new AuthUserGetRequest().name(Words.bytes(name()));
      AuthUserGetResponse response = client().call(AuthService.USER_GET, request);
      List<String> roles = response.roles();
      if (!detail) {
        String all = roles.stream().map(role -> " " + role).collect(Collectors.joining());
        printWithoutFields(response, "User: " + name(), "Roles:" + all);
        return;
      }
      printLines("User: " + name());
      for (String role : roles) {
        printLines("");
        RoleGroup.show(this, role);
      }
    }
  }

  @Command(name = "list", description = "list the users")
  static final class ListAll extends AdminCommand {
    @Parameters(hidden = true)
    List<String> arguments = new ArrayList<>();

    @Override
    public void run() throws Failure {
      requireCount(arguments, 0, "user list command requires no arguments");
      AuthUserListResponse response =
          client().call(AuthService.USER_LIST, new AuthUserListRequest());
      printWithoutFields(response, response.users().toArray(String[]::new));
    }
  }

  @Command(name = "grant-role", description = "give a role to a user")
  static final class GrantRole extends AdminCommand {
    @Parameters(paramLabel = "USER ROLE", hideParamSyntax = true, description = "their names")
    List<String> arguments = new ArrayList<>();

    @Override
    public void run() throws Failure {
      requireCount(
          arguments, 2, "user grant command requires user name and role name as its argument");
      String user = arguments.get(0);
      String role = arguments.get(1);
      AuthUserGrantRoleRequest request =
          new AuthUserGrantRoleRequest().user(Words.bytes(user)).role(Words.bytes(role));
      print(
          client().call(AuthService.USER_GRANT_ROLE, request),
          "Role " + role + " is granted to user " + user);
    }
  }

  @Command(name = "revoke-role", description = "take a role from a user")
  static final class RevokeRole extends AdminCommand {
    @Parameters(paramLabel = "USER ROLE", hideParamSyntax = true, description = "their names")
    List<String> arguments = new ArrayList<>();

    @Override
    public void run() throws Failure {
      requireCount(
          arguments, 2, "user revoke-role requires user name and role name as its argument");
      String user = arguments.get(0);
      String role = arguments.get(1);
      AuthUserRevokeRoleRequest request =
          new AuthUserRevokeRoleRequest().name(Words.bytes(user)).role(Words.bytes(role));
      print(
          client().call(AuthService.USER_REVOKE_ROLE, request),
          "Role " + role + " is revoked from user " + user);
    }
  }
}
