package io.conclave.junit.server;

import io.conclave.api.MemberGateways;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthState;
import io.conclave.auth.User;
import io.conclave.junit.bridge.Server;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.NodeView;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.MemberReply;
import io.conclave.member.MemberView;
import io.conclave.member.Publications;
import io.conclave.node.ControlledMember;
import io.conclave.node.MemberEnded;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/**
 * Carries out the kit's operations on one member. It proposes commands directly, so that they work
 * whatever authentication and TLS the test has set up.
 */
final class StartedMember implements Server {
  /** The number of commands that are proposed together, and so share their syncs. */
  private static final int BATCH_MAX = 500;

  private final ControlledMember member;

  StartedMember(ControlledMember member) {
    this.member = member;
  }

  @Override
  public Optional<State> state() {
    if (member.running().ended().toCompletableFuture().isDone()) {
      return Optional.empty();
    }
    return member.gateways().map(MemberGateways::published).map(StartedMember::stateOf);
  }

  private static State stateOf(Publications published) {
    MemberView view = published.view().get();
    return new State(
        view.ready() && published.founded().isDone(),
        view.self().value(),
        view.leader().value(),
        view.term(),
        published.tree().get().membership().quorum(),
        view.commitIndex(),
        view.appliedIndex());
  }

  @Override
  public Optional<String> failure() {
    return member.running().failure().map(MemberEnded::getMessage);
  }

  @Override
  public void stop() {
    member.running().close();
  }

  @Override
  public void kill() {
    member.kill();
  }

  @Override
  public void campaign() {
    gateways().member().campaign();
  }

  @Override
  public OptionalLong clusterTime() {
    long counted = gateways().published().now().get().at(System.nanoTime()).clusterTime();
    return read(tree -> Math.max(counted, tree.stamp().clusterTime()));
  }

  @Override
  public OptionalLong revision() {
    return read(KeySpace::revision);
  }

  @Override
  public Optional<List<Long>> leases() {
    return latest().map(StartedMember::leasesOf);
  }

  private static List<Long> leasesOf(KeySpace tree) {
    List<Long> ids = new ArrayList<>(tree.leaseCount());
    for (Lease lease : tree.allLeases()) {
      ids.add(lease.id());
    }
    return ids;
  }

  /** The Sync carries the new time to the other members, and removes keys that are due. */
  @Override
  public boolean skipTimeTo(long millis) {
    gateways().member().skipTime(millis);
    if (!commit(List.of(new Command.Sync()))) {
      return false;
    }
    KeySpace tree = gateways().published().tree().get();
    return tree.stamp().clusterTime() >= millis
        && tree.nextExpiry().orElse(Long.MAX_VALUE) > millis;
  }

  @Override
  public boolean revoke(long lease) {
    return commit(List.of(new Command.Revoke(lease)));
  }

  @Override
  public boolean compact(long revision) {
    return commit(List.of(new Command.Compact(revision)));
  }

  @Override
  public boolean clear() {
    return latest().filter(tree -> commit(removals(tree))).isPresent()
        && commit(List.of(new Command.AutoCompact(gateways().published().tree().get().revision())));
  }

  private static List<Command> removals(KeySpace tree) {
    List<Command> commands = new ArrayList<>();
    AuthState auth = tree.auth();
    if (auth.isEnabled()) {
      commands.add(new Command.ChangeAuth(new AuthChange.Switch(false)));
    }
    auth.users()
        .forEach(
            user -> commands.add(new Command.ChangeAuth(new AuthChange.DeleteUser(user.name()))));
    for (var role : auth.rolesByName().keySet()) {
      commands.add(new Command.ChangeAuth(new AuthChange.ThroughV3(new AuthChange.DropRole(role))));
    }
    leasesOf(tree).forEach(lease -> commands.add(new Command.Revoke(lease)));
    tree.quotas().list().forEach(quota -> commands.add(new Command.SetQuota(quota.prefix(), 0)));
    commands.add(new Command.Operate(new KeyOperation.DeleteRange(KeyRange.ALL, false)));
    // Directories that v2 has created are not keys of v3, and outlive that deletion.
    if (tree.get(KeyPath.ROOT, false, true, 0) instanceof Lookup.Found root) {
      for (NodeView child : root.event().node().nodes()) {
        if (child.dir()) {
          commands.add(new Command.Delete(child.key(), true, true));
        }
      }
    }
    return commands;
  }

  /** Proposes the commands in order, and returns whether all of them were carried out. */
  private boolean commit(List<Command> commands) {
    MemberGateways gateways = gateways();
    for (int from = 0; from < commands.size(); from += BATCH_MAX) {
      long deadline = gateways.deadlineNanos();
      List<CompletionStage<MemberReply<Outcome>>> replies =
          commands.subList(from, Math.min(from + BATCH_MAX, commands.size())).stream()
              .map(command ->
                  gateways.member().propose(CommandCodec.encode(asRoot(command)), deadline))
              .toList();
      for (CompletionStage<MemberReply<Outcome>> reply : replies) {
        if (result(reply).filter(outcome -> !(outcome instanceof Outcome.Forbidden)).isEmpty()) {
          return false;
        }
      }
    }
    return true;
  }

  /** While authentication is enabled, a command without a caller has only the rights of guests. */
  private Command asRoot(Command command) {
    AuthState auth = gateways().published().tree().get().auth();
    if (!auth.isEnabled()) {
      return command;
    }
    var root = new Caller.Known(User.ROOT, auth.user(User.ROOT).orElseThrow().passwordHash());
    return new Command.WithCaller(root, false, false, command);
  }

  private OptionalLong read(ToLongFunction<KeySpace> value) {
    return latest().stream().mapToLong(value).findAny();
  }

  /** Makes a linearizable read. */
  private Optional<KeySpace> latest() {
    return result(gateways().member().read(gateways().deadlineNanos()));
  }

  /** Waits for a reply. A member that was killed in the meantime may never send it. */
  private <T> Optional<T> result(CompletionStage<MemberReply<T>> reply) {
    long timeoutNanos = gateways().requestTimeout().toNanos();
    MemberReply<T> replyOrNull =
        reply
            .toCompletableFuture()
            .copy()
            .completeOnTimeout(null, timeoutNanos, TimeUnit.NANOSECONDS)
            .join();
    return replyOrNull instanceof MemberReply.Done<T> done
        ? Optional.of(done.result())
        : Optional.empty();
  }

  private MemberGateways gateways() {
    return member.gateways().orElseThrow();
  }
}
