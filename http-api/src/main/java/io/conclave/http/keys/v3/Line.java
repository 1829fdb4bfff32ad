package io.conclave.http.keys.v3;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.http.auth.AccessControl;
import io.conclave.http.grpc.Credentials;
import io.conclave.http.grpc.LongReply.Refused;
import io.conclave.http.grpc.Message;
import io.conclave.http.grpc.Reply;
import io.conclave.http.grpc.Status;
import io.conclave.http.grpc.Status.Code;
import io.conclave.http.keys.KeyGateway;
import io.conclave.http.keys.KeyLimits;
import io.conclave.keyspace.tree.Command;
import io.conclave.keyspace.tree.KeyOperation;
import io.conclave.keyspace.tree.KeyOperation.Bounds;
import io.conclave.keyspace.tree.KeyOperation.Compare;
import io.conclave.keyspace.tree.KeyOperation.Order;
import io.conclave.keyspace.tree.KeyOperation.Range;
import io.conclave.keyspace.tree.KeyOperation.Relation;
import io.conclave.keyspace.tree.KeyOperation.SortTarget;
import io.conclave.keyspace.tree.KeyOperation.Target;
import io.conclave.keyspace.tree.KeyOperation.Txn;
import io.conclave.keyspace.tree.KeyRange;
import io.conclave.keyspace.tree.KeyResult;
import io.conclave.keyspace.tree.KeyResult.KeyValue;
import io.conclave.keyspace.tree.KeySpace;
import io.conclave.keyspace.tree.Outcome;
import io.conclave.raft.core.Bytes;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Clients that stand in line for a lock or to be elected, each by a key with its lease below one
 * name: the one whose key was created first has it. Go's client does the same by itself, so all of
 * them stand in one line.
 */
final class Line {
  /** Of a client that has no lease. */
  private static final long LEASE_SECONDS = 60;

  private final Reads reads;
  private final Writes writes;
  private final WatchCalls watches;
  private final Credentials from;
  private final KeyRequests requests;

  /**
   * @param limits of the keys that clients name
   * @param from the client
   */
  Line(
      KeyGateway keys,
      KeyLimits limits,
      WatchCalls watches,
      AccessControl access,
      Credentials from) {
    this.reads = new Reads(keys, access);
    this.requests = new KeyRequests(limits);
    this.writes = new Writes(keys, access);
    this.watches = watches;
    this.from = from;
  }

  /**
   * Where a client stands.
   *
   * @param revision at which its key was created
   */
  record Place(Bytes key, long revision, long lease) {}

  /** Joins the line, or finds the place that the lease has in it. */
  Place join(Bytes name, long leaseOrNone, Bytes value) throws Refused {
    long lease = leaseOrNone == 0 ? grant() : leaseOrNone;
    Bytes key = name.concat(Bytes.utf8("/" + Long.toString(lease, 16)));
    Outcome.Operated done = putIf(key, 0, value, lease);
    KeyResult.Decided decided = (KeyResult.Decided) done.result();
    if (decided.succeeded()) {
      return new Place(key, done.revision(), lease);
    }
    KeyValue found = ((KeyResult.Found) decided.results().getFirst()).keys().getFirst();
    long revision = found.revisions().created();
    if (!found.value().equals(value)) {
      putIf(key, revision, value, lease);
    }
    return new Place(key, revision, lease);
  }

  private long grant() throws Refused {
    long lease = ThreadLocalRandom.current().nextLong(1, Long.MAX_VALUE);
    write(from, new Command.Grant(lease, LEASE_SECONDS));
    return lease;
  }

  /** Puts a key that was created at this revision; tells what there is if it was not. */
  Outcome.Operated putIf(Bytes key, long created, Bytes value, long lease) throws Refused {
    Message put = Message.of("PutRequest").set("key", key).set("value", value).set("lease", lease);
    return operate(new Txn(created(key, created), List.of(read(put)), List.of(get(key))));
  }

  /** Leaves the line, if the key still is the one that was created at this revision. */
  Outcome.Operated leave(Bytes key, long created) throws Refused {
    Txn leave = new Txn(created(key, created), List.of(deletion(key)), List.of());
    Credentials evenIfGone = new Credentials(from.token(), from.client());
    return (Outcome.Operated) write(evenIfGone, new Command.Operate(leave));
  }

  KeyOperation deletion(Bytes key) throws Refused {
    return read(Message.of("DeleteRangeRequest").set("key", key));
  }

  /** What clients of keys may not ask for is refused here, too. */
  private KeyOperation read(Message request) throws Refused {
    try {
      return requests.read(request);
    } catch (KeyRequests.Refused why) {
      throw refused(why.status().message());
    }
  }

  private static List<Compare> created(Bytes key, long revision) {
    KeyRange one = KeyRange.of(key);
    return List.of(new Compare(one, Target.CREATE, Relation.EQUAL, revision, Bytes.EMPTY));
  }

  private static Range get(Bytes key) {
    return Range.of(KeyRange.of(key));
  }

  Outcome.Operated operate(KeyOperation operation) throws Refused {
    return (Outcome.Operated) write(from, new Command.Operate(operation));
  }

  /** Not to be interrupted: what became of it has to be known. */
  private Outcome write(Credentials client, Command command) throws Refused {
    CompletableFuture<Outcome> done = new CompletableFuture<>();
    Reply reply =
        writes
            .write(
                client,
                command,
                outcome -> {
                  done.complete(outcome);
                  return Reply.failed(Code.OK, "");
                })
            .toCompletableFuture()
            .join();
    if (!done.isDone() && reply instanceof Reply.Failed(Status why)) {
      throw refused(why.message());
    }
    return done.join();
  }

  /** Etcd's servers are clients of themselves here, and lose the code of an error. */
  static Refused refused(String why) {
    return new Refused(new Status(Code.UNKNOWN, why));
  }

  /**
   * Returns when nobody stands before {@code place}. Whoever goes while he waits leaves the line.
   */
  void awaitTurn(Bytes name, Place place) throws Refused, InterruptedException {
    Caller caller = reads.caller(from); // the token may end before his turn
    while (true) {
      // The newest tree holds all keys that were created before this client's.
      KeySpace tree = reads.newest(caller, Reads.Permission.toRead(all(name)));
      if (find(tree, get(place.key), place.revision).isEmpty()) {
        throw refused("etcdserver: requested lease not found");
      }
      Optional<KeyValue> before = find(tree, last(name, place.revision - 1), 0);
      if (before.isEmpty()) {
        return;
      }
      NextChange change =
          new NextChange(
              watches, caller, List.of(before.get().key(), place.key), tree.revision() + 1);
      try {
        Optional<Status> failure = change.get();
        if (failure.isPresent()) {
          leave(place.key, place.revision);
          throw new Refused(failure.get());
        }
      } catch (InterruptedException gone) {
        change.cancel(false);
        leave(place.key, place.revision);
        throw gone;
      } catch (ExecutionException never) {
        throw new IllegalStateException(never);
      }
    }
  }

  /** Who has it. */
  static Optional<KeyValue> first(KeySpace tree, Bytes name) {
    return find(tree, one(name, Order.ASCEND, Bounds.NONE), 0);
  }

  private static Range last(Bytes name, long createdMax) {
    return one(name, Order.DESCEND, new Bounds(0, createdMax));
  }

  private static Range one(Bytes name, Order order, Bounds created) {
    return new Range(all(name), 1, order, SortTarget.CREATE, false, false, Bounds.NONE, created);
  }

  static KeyRange all(Bytes name) {
    return new KeyRange(name.concat(Bytes.utf8("/")), name.concat(Bytes.utf8("0")));
  }

  /**
   * @param created 0 for any
   */
  private static Optional<KeyValue> find(KeySpace tree, Range range, long created) {
    KeyResult found = ((Outcome.Operated) tree.read(range)).result();
    return ((KeyResult.Found) found)
        .keys().stream()
            .filter(one -> created == 0 || one.revisions().created() == created)
            .findFirst();
  }
}
