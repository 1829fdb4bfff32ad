package io.conclave.ctl.archive.feed;

import io.conclave.base.Bytes;
import io.conclave.ctl.archive.format.Origin;
import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.CallStream;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.KeyValue;
import io.conclave.net.grpc.Status.Code;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchRequest;
import io.conclave.net.grpc.WatchResponse;
import io.conclave.net.grpc.WatchService;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Reads etcd's watch. Only events move the cursor, because progress notifications can overtake
 * events before etcd 3.4.31 and 3.5.13. The watch does not ask for fragments, which take etcd
 * quadratic time. A response is read one event at a time instead.
 */
final class WatchFeed implements Feed {
  /** A watch that is silent for this long although the cluster has newer revisions is replaced. */
  private static final Duration SILENCE_MAX = Duration.ofSeconds(60);

  private final Client client;
  private final Recorder recorder;
  private final CallStream<WatchRequest, WatchResponse> stream;
  private final Timer silence = new Timer();

  /** The keys that the current revision has put. The size of a request limits them. */
  private final Map<Bytes, KeyValue> puts = new HashMap<>();

  private long revision;
  private boolean isChecked;

  WatchFeed(Client client, Recorder recorder) throws CallFailure {
    this.client = client;
    this.recorder = recorder;
    this.revision = recorder.cursor();
    // Before 3.4.36 and 3.5.18, a watch from the compacted revision silently lacks its deletes. So
    // this one begins with a revision that is already archived.
    var create =
        new WatchCreateRequest()
            .key(Source.ZERO)
            .rangeEnd(Source.ZERO)
            .startRevision(revision)
            .prevKv(true);
    this.stream = client.open(WatchService.WATCH, new WatchRequest().createRequest(create));
  }

  @Override
  public void advance() throws IOException, CallFailure, TimelineEnded {
    if (!isChecked) {
      recorder.checkSource();
      readResponse();
      isChecked = true;
    }
    Optional<Source.Probe> probe = recorder.probeIfDue();
    if (!recorder.isBehind()) {
      silence.restart(SILENCE_MAX);
    }
    if (stream.isReady()) {
      readResponse();
      silence.restart(SILENCE_MAX);
    } else if (silence.isDue()) {
      throw new CallFailure(Code.UNAVAILABLE, "the watch at " + stream.endpoint() + " has stalled");
    } else {
      Console.pause(IDLE_PAUSE);
    }
    probe.ifPresent(recorder::expect);
    recorder.completeUpTo(revision);
  }

  private void readResponse() throws IOException, CallFailure, TimelineEnded {
    long time = recorder.arrivalTime();
    long sentAt = 0;
    boolean isFirst = true;
    boolean isCanceled = false;
    String reason = "etcd has canceled the watch";
    do {
      WatchResponse field = nextField();
      if (field.compactRevision() != 0) {
        throw TimelineEnded.compacted(recorder.cursor());
      }
      sentAt = Math.max(sentAt, field.headerOrEmpty().revision());
      isCanceled |= field.canceled();
      reason = field.cancelReason().isEmpty() ? reason : field.cancelReason();
      for (Event event : field.events()) {
        Change change = EtcdEvents.change(event, time);
        if (change.revision() > recorder.cursor()) {
          if (isFirst && sentAt > change.revision()) {
            requireDeletesOf(change.revision());
          }
          add(change);
        }
        isFirst = false;
      }
    } while (stream.isWithinResponse());
    if (isCanceled) {
      throw new CallFailure(Code.CANCELED, reason);
    }
  }

  private WatchResponse nextField() throws CallFailure, TimelineEnded {
    try {
      return stream.nextField(SILENCE_MAX);
    } catch (CallFailure failure) {
      if (failure.description().contains("trying to send message larger than max")) {
        throw new TimelineEnded(
            Origin.Cause.GAP,
            "the revisions after " + recorder.cursor() + " exceed the 2 GiB that etcd can send");
      }
      throw failure;
    }
  }

  /** A slow watch also loses deletes if etcd continues it at exactly the compacted revision. */
  private void requireDeletesOf(long first) throws CallFailure, TimelineEnded {
    if (Source.read(client, Source.ZERO, first - 1).isEmpty()
        && Source.read(client, Source.ZERO, first).isPresent()) {
      throw TimelineEnded.compacted(recorder.cursor());
    }
  }

  private void add(Change change) throws IOException, TimelineEnded {
    if (change.revision() != revision) {
      recorder.completeUpTo(revision);
      if (change.revision() != revision + 1) {
        throw new TimelineEnded(
            Origin.Cause.GAP,
            "etcd's watch skipped from revision %d to %d".formatted(revision, change.revision()));
      }
      revision++;
      puts.clear();
    }
    KeyValue earlier = puts.remove(change.key());
    if (earlier != null) {
      change.prevKv(earlier).prevValueSize(earlier.value().length());
    }
    change.kv().ifPresent(state -> puts.put(change.key(), state));
    recorder.add(change);
  }

  @Override
  public void close() {
    stream.close();
  }
}
