package io.conclave.api.auth;

import io.conclave.api.MemberGateways;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthChange.Result;
import io.conclave.auth.User;
import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.member.MemberReply;
import io.conclave.secret.SecretFile;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets the password of {@code root} and enables authentication, whenever that is off.
 *
 * <p>Both changes are proposed as an anonymous client, so they are forbidden if authentication is
 * on when they are applied. Members may therefore race, lag or crash between the steps: none can
 * overwrite a password that is in use.
 */
public final class InitialRoot {
  private static final Logger LOG = LoggerFactory.getLogger(InitialRoot.class);
  private static final int FILE_BYTES_MAX = 1024;

  private final MemberGateways gateways;
  private final AccessControl access;
  private final Bytes password;
  private final CompletableFuture<Void> enabled = new CompletableFuture<>();
  private volatile CompletableFuture<Boolean> attempt = CompletableFuture.completedFuture(false);
  private volatile Bytes knownHash = Bytes.EMPTY;

  public InitialRoot(MemberGateways gateways, AccessControl access, Bytes password) {
    this.gateways = gateways;
    this.access = access;
    this.password = password;
  }

  /** Reads a file whose text is one password. It is read more than once, so a pipe is refused. */
  public static SecretFile readPassword(Path file) throws IOException {
    String rule =
        "%s must be a regular file that holds the password as one line of 1 to %d bytes"
            .formatted(file, FILE_BYTES_MAX);
    if (Files.exists(file) && !Files.isRegularFile(file)) {
      throw new IOException(rule);
    }
    SecretFile secret = SecretFile.read(file, FILE_BYTES_MAX, rule);
    if (secret.text().utf8().lines().count() != 1) {
      throw new IOException(rule);
    }
    return secret;
  }

  /** Completes when the started member first has authentication on. */
  public CompletableFuture<Void> enabled() {
    return enabled;
  }

  /** Starts an attempt if one is needed and none is running. One timer calls this repeatedly. */
  public void check() {
    if (gateways.published().founded().state() != Future.State.SUCCESS) {
      return;
    }
    if (access.auth().isEnabled()) {
      if (enabled.complete(null)) {
        LOG.info(
            "authentication is on, so --initial-root-password-file no longer changes the password"
                + " of root: use 'user passwd'");
      }
    } else if (attempt.isDone() && gateways.published().view().get().hasLeader()) {
      attempt = hash().thenCompose(this::enableWith).toCompletableFuture();
    }
  }

  private CompletionStage<Bytes> hash() {
    return knownHash.isEmpty()
        ? access.passwords().hash(password, InetAddress.getLoopbackAddress())
        : CompletableFuture.completedFuture(knownHash);
  }

  private CompletionStage<Boolean> enableWith(Bytes hash) {
    knownHash = hash;
    boolean isNew = access.auth().user(User.ROOT).isEmpty();
    return propose(new AuthChange.SetPassword(User.ROOT, hash, isNew))
        .thenCompose(isSet -> {
          if (!isSet) {
            return CompletableFuture.completedFuture(false);
          }
          LOG.warn("authentication was off: root got the --initial-root-password-file");
          return propose(new AuthChange.Enable());
        });
  }

  /** Returns whether the change was made. The rules of v3 leave anonymous clients no role. */
  private CompletionStage<Boolean> propose(AuthChange change) {
    var marked = new Command.ChangeAuth(new AuthChange.ThroughV3(change));
    var command = new Command.WithCaller(new Caller.Guest(), false, false, marked);
    return gateways
        .member()
        .propose(CommandCodec.encode(command), gateways.deadlineNanos())
        .thenApply(reply -> {
          if (reply instanceof MemberReply.Failed<Outcome> failed) {
            LOG.atWarn()
                .addKeyValue("cause", failed.why().cause())
                .log("cannot enable authentication yet, so no client is served");
            return false;
          }
          knownHash = Bytes.EMPTY; // Storing the same hash again would be refused.
          return reply instanceof MemberReply.Done(Outcome.AuthChanged(Result result), var at)
              && !(result instanceof Result.Refused);
        });
  }
}
