package io.conclave.api.v3;

import io.conclave.api.keys.KeyGateway;
import io.conclave.api.v3.response.ReplyHeader;
import io.conclave.api.v3.response.ResultMemory;
import io.conclave.api.v3.response.ValueViews;
import io.conclave.auth.AccessRule.Caller;
import io.conclave.base.Bytes;
import io.conclave.display.DecodedValue;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyBrowser;
import io.conclave.keyspace.command.KeyBrowser.Entry;
import io.conclave.keyspace.command.KeyResult.KeyValue;
import io.conclave.keyspace.history.Origin;
import io.conclave.keyspace.history.PagedHistory;
import io.conclave.keyspace.history.RevisionSearch;
import io.conclave.keyspace.history.TimeMatch;
import io.conclave.keyspace.history.TimeSearch;
import io.conclave.keyspace.key.Deadline;
import io.conclave.keyspace.key.HeapBytes;
import io.conclave.keyspace.key.KeyRange;
import io.conclave.keyspace.key.KeyRanges;
import io.conclave.keyspace.lease.Lease;
import io.conclave.keyspace.state.ClientView;
import io.conclave.net.grpc.BrowseCompareRequest;
import io.conclave.net.grpc.BrowseCompareResponse;
import io.conclave.net.grpc.BrowseDiffRequest;
import io.conclave.net.grpc.BrowseDiffResponse;
import io.conclave.net.grpc.BrowseKeysRequest;
import io.conclave.net.grpc.BrowseKeysResponse;
import io.conclave.net.grpc.BrowseLeasesRequest;
import io.conclave.net.grpc.BrowseLeasesResponse;
import io.conclave.net.grpc.BrowseLocksRequest;
import io.conclave.net.grpc.BrowseLocksResponse;
import io.conclave.net.grpc.BrowseRevisionsRequest;
import io.conclave.net.grpc.BrowseRevisionsResponse;
import io.conclave.net.grpc.BrowseService;
import io.conclave.net.grpc.BrowseValueRequest;
import io.conclave.net.grpc.BrowseValueResponse;
import io.conclave.net.grpc.BrowsedAction;
import io.conclave.net.grpc.BrowsedEntry;
import io.conclave.net.grpc.BrowsedLease;
import io.conclave.net.grpc.BrowsedLock;
import io.conclave.net.grpc.BrowsedRevision;
import io.conclave.net.grpc.Credentials;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.LongReply.Refused;
import io.conclave.net.grpc.Message;
import io.conclave.net.grpc.Reply;
import io.conclave.net.grpc.ResponseHeader;
import io.conclave.net.grpc.Rpc;
import io.conclave.net.http.ResponseBudget;
import io.conclave.reading.ReadThreads.Pool;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * The service {@code Browse}, which etcd does not have: keys, values, leases, locks and revisions
 * for {@code /ui} and {@code conclavectl ls}. By default it reads this member's tree, so it works
 * without a quorum, and it omits the keys that the caller may not read.
 */
public final class BrowseCalls {
  private static final int LIMIT_DEFAULT = 100;
  private static final int LIMIT_MAX = 1000;
  private static final int PREVIEW_BYTES_MAX = 120;
  private static final int KEYS_OF_LISTED_LEASE_MAX = 3;
  private static final int QUEUE_MAX = 50;

  /** The time of a search can grow with the length of the part that it looks for. */
  private static final int SEARCHED_PART_BYTES_MAX = 256;

  /** A page ends with the item that reaches this size. */
  private static final long BYTES_MAX = 1 << 20;

  /** The heap of the message for one item, without its keys. */
  private static final long ITEM_BYTES = 400;

  private final KeyGateway keys;
  private final Reads reads;
  private final ResponseBudget budget;
  private final ReplyHeader header;

  public BrowseCalls(KeyGateway keys, V3Access access, ResponseBudget budget, ReplyHeader header) {
    this.keys = keys;
    this.reads = new Reads(keys, access);
    this.budget = budget;
    this.header = header;
  }

  CompletionStage<Reply> handle(Rpc<?, ?> call, Message request, Credentials from) {
    return reads.scan(
        from,
        !(request instanceof BrowseKeysRequest list && list.linearizable()),
        permission(request),
        Pool.BROWSE,
        (tree, caller, readable) ->
            new Listing(tree, caller, readable).reply((BrowseService.Request) request));
  }

  private static Reads.Permission permission(Message request) {
    return switch (request) {
      case BrowseLeasesRequest list -> LeaseCalls.TO_LIST;
      case BrowseValueRequest show -> Reads.Permission.toRead(KeyRange.of(show.key()));
      case BrowseDiffRequest show -> Reads.Permission.toRead(KeyRange.of(show.key()));
      default -> Reads.Permission.ANY_USER;
    };
  }

  /** Builds one response. */
  private final class Listing {
    private final ClientView tree;
    private final Caller caller;
    private final KeyBrowser browser;
    private final KeyRanges readable;
    private final long now = keys.clusterTime();
    private long bytes;

    Listing(ClientView tree, Caller caller, KeyRanges readable) {
      this.tree = tree;
      this.caller = caller;
      this.browser = tree.browser();
      this.readable = readable;
    }

    private static int limit(long wanted) {
      return (int) (wanted > 0 ? Math.min(wanted, LIMIT_MAX) : LIMIT_DEFAULT);
    }

    Reply reply(BrowseService.Request request) {
      ResponseHeader head = header.at(tree.revision());
      Message response;
      try {
        response =
            switch (request) {
              case BrowseKeysRequest list -> listKeys(list).header(head);
              case BrowseLeasesRequest list -> listLeases(list).header(head);
              case BrowseLocksRequest list -> listLocks(list).header(head);
              case BrowseRevisionsRequest list -> listRevisions(list).header(head);
              case BrowseValueRequest show -> {
                BrowseValueResponse value = new ValueViews(tree, budget).value(show);
                bytes += value.textBytes().length();
                yield value.header(head);
              }
              case BrowseDiffRequest show -> {
                BrowseDiffResponse diff = new ValueViews(tree, budget).diff(show, history());
                bytes += diff.linesBytes().stream().mapToLong(Bytes::length).sum();
                yield diff.header(head);
              }
              case BrowseCompareRequest values -> {
                BrowseCompareResponse diff = new ValueViews(tree, budget).compare(values);
                bytes += diff.linesBytes().stream().mapToLong(Bytes::length).sum();
                yield diff.header(head);
              }
            };
      } catch (Refused refused) {
        return new Reply.Failed(refused.status());
      }
      return ResultMemory.reply(budget, 2 * bytes, () -> response);
    }

    private BrowseKeysResponse listKeys(BrowseKeysRequest request) throws Refused {
      int limit = limit(request.limit());
      Bytes prefix = request.prefix();
      Predicate<Entry> isListed =
          entry -> (entry.holdsTtl() || !request.withTtl()) && isVisible(entry);
      KeyBrowser.Page page =
          request.anywhere()
              ? search(request, limit)
              : browser.list(prefix, request.from(), limit, isListed);
      var expansion = new Expansion(browser, isListed, limit, BYTES_MAX);
      KeyBrowser.Page all = request.expand() && !request.anywhere() ? expansion.of(page) : page;
      return new BrowseKeysResponse()
          .entries(
              all.entries().stream()
                  .map(entry -> message(entry, request.formats()).expanded(expansion.covers(entry)))
                  .toList())
          .next(all.next().orElse(Bytes.EMPTY))
          .keys(mayReadBelow(prefix) ? browser.count(KeyRange.withPrefix(prefix)) : -1);
    }

    private KeyBrowser.Page search(BrowseKeysRequest request, int limit) throws Refused {
      if (request.prefix().length() > SEARCHED_PART_BYTES_MAX) {
        throw new Refused(
            EtcdError.KEY_TOO_LONG.status(request.prefix().length(), SEARCHED_PART_BYTES_MAX));
      }
      return browser.search(request.prefix(), readable, request.from(), limit);
    }

    private BrowseLeasesResponse listLeases(BrowseLeasesRequest request) {
      int limit = limit(request.limit());
      long count =
          mayReadBelow(Bytes.EMPTY)
              ? tree.leaseCount()
              : LeaseCalls.visible(tree, caller, 0).count();
      var response = new BrowseLeasesResponse().count(count);
      long id = request.id();
      if (id != 0) {
        return response.leases(
            tree.lease(id).map(l -> message(l, request.fromKey(), limit)).stream().toList());
      }
      List<BrowsedLease> leases = new ArrayList<>();
      for (Lease lease :
          LeaseCalls.visible(tree, caller, request.from()).limit(limit + 1).toList()) {
        if (leases.size() == limit || bytes >= BYTES_MAX) {
          response.next(lease.id());
          break;
        }
        leases.add(message(lease, request.fromKey(), KEYS_OF_LISTED_LEASE_MAX));
      }
      return response.leases(leases);
    }

    private BrowseLocksResponse listLocks(BrowseLocksRequest request) {
      int limit = limit(request.limit());
      KeyBrowser.Locks found = browser.locks();
      List<KeyBrowser.Lock> visible = found.all().stream().filter(this::isVisible).toList();
      var response =
          new BrowseLocksResponse().count(visible.size()).incomplete(!found.isComplete());
      List<BrowsedLock> locks = new ArrayList<>();
      for (KeyBrowser.Lock lock : visible) {
        if (locks.size() == limit || bytes >= BYTES_MAX) {
          response.next(lock.name());
          break;
        }
        if (lock.name().compareTo(request.from()) >= 0) {
          locks.add(message(lock));
        }
      }
      return response.locks(locks);
    }

    private BrowseRevisionsResponse listRevisions(BrowseRevisionsRequest request) throws Refused {
      if (!request.action().isEmpty() && !Origin.ACTIONS.contains(request.action())) {
        throw new Refused(EtcdError.UNKNOWN_ACTION.status(String.join(", ", Origin.ACTIONS)));
      }
      PagedHistory history = history();
      // An ambiguous time selects all revisions that it can mean.
      long current = tree.revision();
      long last =
          request.until() == 0
              ? current
              : find(request.until()).map(match -> match.highest(current)).orElse(0L);
      var query =
          new RevisionSearch.Query(
              readable.within(KeyRange.withPrefix(request.prefix())),
              request.since() > 0
                  ? find(request.since() - 1).map(match -> match.lowest(current)).orElse(0L) + 1
                  : 0,
              request.from() > 0 ? Math.min(request.from(), last) : last,
              request.userBytes(),
              request.action(),
              limit(request.limit()),
              BYTES_MAX);
      RevisionSearch.Result found = RevisionSearch.run(history, query);
      bytes += found.bytes() + ITEM_BYTES * found.revisions().size();
      return new BrowseRevisionsResponse()
          .revisions(found.revisions().stream().map(Listing::summary).toList())
          .next(found.next())
          .firstRevision(history.first())
          .lastRevision(last);
    }

    private PagedHistory history() throws Refused {
      if (tree.changes() instanceof PagedHistory history) {
        return history;
      }
      throw new Refused(
          EtcdError.REFUSED_PLAIN.status(
              tree.unsupportedVersionMessage(CommandVersion.VALUE_FILES.number)));
    }

    /** Returns empty for a time before the history. */
    private Optional<TimeMatch> find(long time) {
      return TimeSearch.run(
          tree.changes(), Math.clamp(time, 0, HistoryCalls.TIME_MAX), tree.revision());
    }

    private static BrowsedRevision summary(RevisionSearch.Summary found) {
      List<BrowsedAction> actions = new ArrayList<>();
      for (RevisionSearch.Group group : found.groups()) {
        actions.add(
            new BrowsedAction()
                .action(group.action())
                .keyCount(group.count())
                .keys(group.firstKeys()));
      }
      Origin origin = found.origin();
      return new BrowsedRevision()
          .revision(found.revision())
          .time(origin.time())
          .user(origin.user().utf8())
          .api(origin.api())
          .actions(actions);
    }

    /** A part of a queue would show the wrong holder, so the caller must be able to read all. */
    private boolean isVisible(KeyBrowser.Lock lock) {
      return lock.queue().stream().allMatch(this::isVisible);
    }

    private boolean isVisible(Entry entry) {
      if (entry.file().isPresent()) {
        return mayRead(entry.key());
      }
      KeyRange below = KeyRange.withPrefix(entry.key());
      return readable.encloses(below)
          || readable.within(below).stream().anyMatch(part -> browser.count(part) > 0);
    }

    private boolean mayRead(Bytes key) {
      return readable.encloses(KeyRange.of(key));
    }

    private boolean mayReadBelow(Bytes prefix) {
      return readable.encloses(KeyRange.withPrefix(prefix));
    }

    private BrowsedEntry message(Entry entry, boolean withFormat) {
      bytes += ITEM_BYTES + entry.key().length();
      var message = new BrowsedEntry().key(entry.key());
      if (entry.deadline() != Deadline.NEVER) {
        message.expires(true).ttl(secondsUntil(entry.deadline()));
      }
      if (entry.file().isEmpty()) {
        return message.dir(true).keys(mayReadBelow(entry.key()) ? entry.keys() : -1);
      }
      KeyValue file = entry.file().get();
      int size = file.content().length();
      if (size < HeapBytes.SHARED_VALUE_BYTES_MIN) { // a larger value may be on disk
        message.preview(file.value().slice(0, Math.min(size, PREVIEW_BYTES_MAX)));
        if (withFormat) {
          DecodedValue value = DecodedValue.of(file.value());
          message.format(value.isPlain() ? "" : value.description());
        }
      }
      return message
          .valueSize(size)
          .lease(file.lease())
          .createRevision(file.revisions().created())
          .modRevision(file.revisions().modified())
          .version(file.revisions().version());
    }

    private BrowsedLease message(Lease lease, Bytes from, int keysMax) {
      var message = new BrowsedLease();
      List<Bytes> listed = new ArrayList<>();
      boolean isFull = false;
      bytes += ITEM_BYTES;
      for (Iterator<Bytes> rest = lease.keysFrom(from); !isFull && rest.hasNext(); ) {
        Bytes key = rest.next();
        if (mayRead(key)) {
          bytes += key.length();
          isFull = listed.size() == keysMax || !listed.isEmpty() && bytes >= BYTES_MAX;
          if (isFull) {
            message.nextKey(key);
          } else {
            listed.add(key);
          }
        }
      }
      List<KeyRange> parts = lease.span().map(readable::within).orElse(List.of());
      return message
          .id(lease.id())
          .ttl(secondsUntil(tree.leaseClock().deadline(lease)))
          .grantedTtl(lease.seconds())
          .renewed(lease.wasKeptAlive())
          .keys(listed)
          .keyCount(parts.stream().mapToLong(lease::count).sum());
    }

    private BrowsedLock message(KeyBrowser.Lock lock) {
      bytes += ITEM_BYTES + lock.name().length();
      List<BrowsedEntry> queue = new ArrayList<>();
      for (Entry entry : lock.queue()) {
        queue.add(message(entry, false));
        if (queue.size() == QUEUE_MAX || bytes >= BYTES_MAX) {
          break;
        }
      }
      return new BrowsedLock().name(lock.name()).queue(queue).waiters(lock.queue().size() - 1);
    }

    private long secondsUntil(long deadline) {
      return Math.max(0, deadline - now) / 1000;
    }
  }
}
