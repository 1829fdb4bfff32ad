package io.conclave.ctl.v3.etcd;

import io.conclave.client.ClusterClient;
import io.conclave.client.ClusterClient.Request;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.diagnosis.AccessWarning;
import io.conclave.diagnosis.Diagnosis;
import io.conclave.net.grpc.AuthDisableRequest;
import io.conclave.net.grpc.AuthEnableRequest;
import io.conclave.net.grpc.AuthRoleAddRequest;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthStatusRequest;
import io.conclave.net.grpc.AuthStatusResponse;
import io.conclave.net.grpc.AuthUserGrantRoleRequest;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Rpc;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code auth} and its commands. */
@Command(
    name = "auth",
    description = "enable, disable or show authentication",
    subcommands = {AuthGroup.Enable.class, AuthGroup.Disable.class, AuthGroup.Status.class})
public final class AuthGroup {
  /** A command of this group. */
  abstract static class AuthCommand extends AdminCommand {
    @Parameters(hidden = true)
    List<String> arguments = new ArrayList<>();

    final <Q extends Message, R extends Message> R send(Rpc<Q, R> method, Q request)
        throws Failure {
      requireCount(arguments, 0, "auth " + spec.name() + " command does not accept any arguments");
      return client().call(method, request);
    }
  }

  @Command(name = "enable", description = "require authentication; the user root must exist")
  static final class Enable extends AuthCommand {
    @Override
    public void run() throws Failure {
      try {
        send(AuthService.AUTH_ENABLE, new AuthEnableRequest());
      } catch (CallFailure failure) {
        if (!failure.is(EtcdError.ROOT_ROLE_MISSING)) {
          throw failure;
        }
        grantRootRole();
        send(AuthService.AUTH_ENABLE, new AuthEnableRequest());
      }
      printLines("Authentication Enabled");
      console().out().flush();
      warnOfAnonymousAccess();
    }

    /** If v2 has already enabled authentication, its role guest keeps its effect. */
    private void warnOfAnonymousAccess() throws Failure {
      Optional<ClusterClient> http = client().http();
      try {
        if (http.isPresent()) {
          AccessWarning.line(http.get().send(Request.get(Diagnosis.PATH)))
              .ifPresent(console().err()::println);
        }
      } catch (IOException onlyGrpc) {
        // The member's log has the warning too.
      }
    }

    private void grantRootRole() throws Failure {
      client()
          .callUnless(
              EtcdError.ROLE_EXISTS, AuthService.ROLE_ADD, new AuthRoleAddRequest().name("root"));
      AuthUserGrantRoleRequest grant = new AuthUserGrantRoleRequest().user("root").role("root");
      client().call(AuthService.USER_GRANT_ROLE, grant);
    }
  }

  @Command(name = "disable", description = "let every client read and write")
  static final class Disable extends AuthCommand {
    @Override
    public void run() throws Failure {
      send(AuthService.AUTH_DISABLE, new AuthDisableRequest());
      printLines("Authentication Disabled");
    }
  }

  @Command(name = "status", description = "show whether authentication is enabled")
  static final class Status extends AuthCommand {
    @Override
    public void run() throws Failure {
      AuthStatusResponse response = send(AuthService.AUTH_STATUS, new AuthStatusRequest());
      printWithoutFields(
          response,
          "Authentication Status: " + response.enabled(),
          "AuthRevision: " + Long.toUnsignedString(response.authRevision()));
    }
  }
}
