package io.conclave.testkit.sim;

import io.conclave.auth.AuthChange;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.base.Bytes;
import io.conclave.keyspace.CommandCodec;
import io.conclave.keyspace.Proposer;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.loop.Request;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.ProposalTracker.Failure;
import io.conclave.testkit.linear.History;
import io.conclave.testkit.linear.Operation.Action;
import io.conclave.testkit.linear.Operation.Result;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * A simulated client that sends one request at a time to a random member. Each result is success,
 * refusal or unknown, and is checked against what the cluster really did.
 */
final class SimClient {
  private static final long THINK_MICROS = 50_000;
  private static final int BIG_BYTES = 240 << 10;
  private static final int BIG_KEYS = 3;

  private final int number;
  private final SimCluster cluster;
  private final RandomGenerator random;
  private final Registers registers;
  private final HeldLeases leases;
  private final long untilMicros;
  private Optional<PendingRequest> pendingRequest = Optional.empty();
  private int outstanding;

  /**
   * One request. It ends with its response, or as unknown when the client times out and moves on. A
   * response that arrives after that is still checked.
   */
  private final class PendingRequest {
    private final Optional<History.Pending> pending;
    private boolean over;
    private boolean responded;

    private PendingRequest(Optional<History.Pending> pending) {
      this.pending = pending;
    }

    private void onResponse(Result result) {
      SafetyChecker.check(!responded, "client %d is answered twice", number);
      responded = true;
      outstanding--;
      end(result);
    }

    private void end(Result result) {
      if (!over) {
        over = true;
        pending.ifPresent(begun -> begun.returned(result));
        begin();
      }
    }

    private void giveUp() {
      if (!over) {
        cluster.tally.count(CountedEvent.CLIENT_GAVE_UP);
        end(new Result.Unknown());
      }
    }
  }

  SimClient(
      int number,
      SimCluster cluster,
      RandomGenerator random,
      Registers registers,
      HeldLeases leases,
      long untilMicros) {
    this.number = number;
    this.cluster = cluster;
    this.random = random;
    this.registers = registers;
    this.leases = leases;
    this.untilMicros = untilMicros;
  }

  void begin() {
    cluster.clock.after(random.nextLong(THINK_MICROS), this::next);
  }

  /** Ends the outstanding request as unknown, at the end of the run. */
  void end() {
    pendingRequest.ifPresent(open -> open.end(new Result.Unknown()));
  }

  /**
   * Whether all requests have a response. Each gets one by its deadline or when its member ends.
   */
  boolean hasAllResponses() {
    return outstanding == 0;
  }

  private void next() {
    if (cluster.clock.nowMicros() >= untilMicros) {
      return;
    }
    List<SimHost> up = cluster.up();
    if (up.isEmpty()) {
      begin();
      return;
    }
    SimHost host = up.get(random.nextInt(up.size()));
    if (cluster.plan.kind() == RunPlan.Kind.MIXED && random.nextInt(3) == 0) {
      HeldLeases.Step step = leases.next(number, random);
      Function<Outcome, Result> seen =
          outcome -> {
            step.onOutcome().accept(outcome);
            return new Result.Done();
          };
      write(host, pendingRequest(Optional.empty()), step.command(), step.unique(), seen);
      return;
    }
    if (cluster.plan.kind() == RunPlan.Kind.VALUES && random.nextBoolean()) {
      Command command = LargeWrites.next(random, cluster.changes.newest());
      write(host, pendingRequest(Optional.empty()), command, false, outcome -> new Result.Done());
      return;
    }
    if (random.nextInt(5) == 0) {
      PendingRequest next = pendingRequest(Optional.empty());
      write(host, next, fillerCommand(), true, outcome -> new Result.Done());
      return;
    }
    String key = registers.key(cluster.clock.nowMicros());
    Action action = registers.action(key);
    PendingRequest next = pendingRequest(Optional.of(cluster.history.invoke(number, key, action)));
    if (action instanceof Action.Read) {
      read(host, next, key);
    } else {
      Command command = registers.command(key, action);
      boolean unique = Registers.isUnique(action);
      write(host, next, command, unique, outcome -> registers.result(key, outcome));
    }
  }

  private PendingRequest pendingRequest(Optional<History.Pending> pending) {
    long election = cluster.plan.electionMicros();
    PendingRequest next = new PendingRequest(pending);
    outstanding++;
    pendingRequest = Optional.of(next);
    cluster.clock.after(election / 2 + random.nextLong(3 * election), next::giveUp);
    return next;
  }

  /** Draws the member's deadline, which may be earlier or later than the client's timeout. */
  private long deadlineNanos() {
    long election = cluster.plan.electionMicros();
    return (cluster.clock.nowMicros() + election / 2 + random.nextLong(4 * election)) * 1000;
  }

  private void write(
      SimHost host,
      PendingRequest request,
      Command command,
      boolean unique,
      Function<Outcome, Result> seen) {
    Bytes bytes = CommandCodec.encode(command);
    Proposer proposer =
        new Proposer() {
          @Override
          public void applied(Outcome outcome, LogPosition position) {
            cluster.checker.acknowledges(bytes, position);
            request.onResponse(seen.apply(outcome));
          }

          @Override
          public boolean repeatsElsewhere() {
            return takesRequestsBack();
          }

          @Override
          public void failed(Failure failure) {
            checkHandBack(failure);
            boolean stopped = failure instanceof Failure.Stopped;
            if (stopped && request.responded) {
              return; // the process died right after responding
            }
            SafetyChecker.check(
                !(failure instanceof Failure.NotYet),
                "members of the same release refuse a command as too new: %s",
                failure);
            boolean unknown = stopped || failure instanceof Failure.Unknown;
            cluster.tally.count(
                unknown ? CountedEvent.PROPOSAL_UNKNOWN : CountedEvent.PROPOSAL_REFUSED);
            if (!unknown) {
              cluster.checker.refuses(bytes);
            }
            request.onResponse(unknown ? new Result.Unknown() : new Result.Failed());
          }
        };
    if (unique) {
      cluster.checker.proposes(bytes);
    }
    host.member().submit(new Request.Propose(bytes, deadlineNanos(), proposer));
  }

  /** Every second client stands for etcd's Go client. */
  private boolean takesRequestsBack() {
    return number % 2 == 0;
  }

  /** A write that is handed back counts as refused, so it must never be applied. */
  private void checkHandBack(Failure failure) {
    if (failure instanceof Failure.HandedBack) {
      SafetyChecker.check(takesRequestsBack(), "client %d would not repeat its request", number);
      cluster.tally.count(CountedEvent.HANDED_BACK);
    }
  }

  private void read(SimHost host, PendingRequest request, String key) {
    MemberId member = host.id;
    long horizon = cluster.checker.horizon();
    long begunMicros = cluster.clock.nowMicros();
    Request.Reader reader =
        new Request.Reader() {
          @Override
          public void applied(KeySpace tree, LogPosition applied) {
            cluster.checker.reads(member, horizon, applied.index());
            leases.check(begunMicros, tree);
            request.onResponse(registers.read(key, tree));
          }

          @Override
          public boolean repeatsElsewhere() {
            return takesRequestsBack();
          }

          @Override
          public void failed(Failure why) {
            checkHandBack(why);
            request.onResponse(new Result.Unknown());
          }
        };
    host.member().submit(new Request.Read(deadlineNanos(), reader));
  }

  /**
   * Returns a unique command that is not a register operation and only adds variety to the tree.
   */
  private Command fillerCommand() {
    Bytes value = Bytes.utf8("c" + number + "-" + cluster.clock.nowMicros());
    int draw = random.nextInt(10);
    if (draw < 4) {
      KeyPath key = KeyPath.of("/t/" + random.nextInt(10));
      return new Command.Set(key, value, false, new Ttl.Seconds(1 + random.nextInt(3)), false);
    } else if (draw < 6) {
      return new Command.CreateInOrder(KeyPath.of("/q"), value, false, new Ttl.Seconds(2));
    } else if (draw == 6 && cluster.plan.kind() == RunPlan.Kind.BULK) {
      return new Command.Set(
          KeyPath.of("/big/" + random.nextInt(BIG_KEYS)),
          value.concat(Bytes.adopt(new byte[BIG_BYTES])),
          false,
          Ttl.PERMANENT,
          false);
    } else if (draw == 7) {
      return new Command.ChangeAuth(authChange(value));
    }
    return new Command.Create(KeyPath.of("/d/" + value.utf8()), value, false, new Ttl.Seconds(1));
  }

  /** Returns a change of a user or role that several clients share. Some of these are refused. */
  private AuthChange authChange(Bytes unique) {
    Bytes name = Bytes.utf8("n" + number / 2);
    List<Bytes> once = List.of(unique);
    return switch (Math.floorMod(unique.hashCode(), 3)) {
      case 0 -> new AuthChange.PutUser(name, unique, Names.NULL, List.of(), List.of());
      case 1 -> new AuthChange.PutUser(name, Bytes.EMPTY, Names.NULL, once, List.of());
      default ->
          new AuthChange.PutRole(
              name,
              new Permissions(true, Names.of(once), Names.NULL),
              Permissions.ABSENT,
              Permissions.ABSENT);
    };
  }
}
