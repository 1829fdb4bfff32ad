package io.conclave.ctl.http;

import io.conclave.client.ClusterClient.Request;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.ctl.process.Words;
import io.conclave.ctl.syntax.Arguments;
import io.conclave.ctl.syntax.Command;
import io.conclave.ctl.syntax.Option;
import io.conclave.net.grpc.AuthService;
import io.conclave.net.grpc.AuthenticateRequest;
import io.conclave.net.grpc.Status.Code;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/**
 * Finds the password for {@code -u NAME}. If {@code ETCDCTL_USER} names somebody else, {@code
 * ETCDCTL_PASSWORD} may belong to either user. The first line of the input is then preferred,
 * unless it is meant for the command.
 */
record MissingPassword(String user, Arguments arguments, Console console) {
  String find() throws Failure {
    String variable = console.variable("ETCDCTL_PASSWORD");
    return !variable.isEmpty() && applies(variable) ? variable : console.secret("Password: ");
  }

  private boolean applies(String variable) throws Failure {
    String owner = console.variable("ETCDCTL_USER").split(":", 2)[0];
    if (owner.isEmpty() || owner.equals(user)) {
      return true;
    }
    if (Console.terminal()) {
      return false;
    }
    // The child of lock inherits the input, and would miss whatever this process has looked at.
    if (arguments.command().equals(Optional.of(Command.LOCK)) && logsIn(variable)) {
      return true;
    }
    if (arguments.command().filter(this::readsInput).isEmpty()) {
      return console.lacksInput();
    }
    // Several lines are either a password and a value, or one value. Only the cluster can tell.
    Optional<String> first = console.peekFirstOfSeveralLines();
    return first.isEmpty() || (!first.get().equals(variable) && logsIn(variable));
  }

  private boolean readsNewPassword() {
    return arguments
        .command()
        .filter(command -> command == Command.USER_ADD || command == Command.USER_PASSWD)
        .isPresent();
  }

  private boolean readsInput(Command command) {
    List<String> words = arguments.positional();
    return switch (command) {
      case SET, MK, UPDATE -> words.size() == 1;
      case USER_ADD -> words.size() == 1 && !words.getFirst().contains(":");
      case USER_PASSWD -> true;
      default -> false;
    };
  }

  /**
   * Returns whether the cluster confirms the password. While authentication is off, any password
   * will do, so a value keeps all its lines. A new password is then still read after the caller's.
   */
  private boolean logsIn(String password) throws Failure {
    var options = new HashMap<>(arguments.options());
    options.put(Option.USERNAME, List.of(user + ":" + password));
    options.remove(Option.DEBUG);
    var trial =
        new Arguments(
            arguments.topic(),
            arguments.command(),
            arguments.positional(),
            options,
            arguments.spellings());
    var login = new AuthenticateRequest().name(Words.bytes(user)).password(Words.bytes(password));
    Cluster cluster = Cluster.given(trial, console, Cluster.ErrorFormat.IN_SHORT);
    try (Client client = cluster.v3Client()) {
      return !client.call(AuthService.AUTHENTICATE, login).token().isEmpty();
    } catch (CallFailure unconfirmed) {
      return unconfirmed.code() == Code.FAILED_PRECONDITION
          && !readsNewPassword()
          && !protectsV2(cluster);
    }
  }

  /** etcd 3 enables authentication for each API separately. */
  private static boolean protectsV2(Cluster cluster) throws Failure {
    return cluster
        .send(Request.get("/v2/auth/enable"), true)
        .body()
        .utf8()
        .contains("\"enabled\":true");
  }
}
