package io.conclave.ctl.archive.feed;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.ChangeListResponse;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.KvService;
import io.conclave.net.grpc.RangeRequest;
import java.io.IOException;
import java.util.Optional;

/**
 * Reads Conclave's history. Unlike a watch, it has users, times and the changes of attributes, and
 * it accounts for the revisions that change no key.
 */
final class HistoryFeed implements Feed {
  private static final int CHANGES_PER_RESPONSE = 10_000;

  private final Client client;
  private final Recorder recorder;
  private final Snapshots snapshots;
  private long checkedConnections = -1;

  /** The number of changes that have been received of the revision after the cursor. */
  private long skip;

  HistoryFeed(Client client, Recorder recorder, Snapshots snapshots) {
    this.snapshots = snapshots;
    this.client = client;
    this.recorder = recorder;
  }

  @Override
  public void advance() throws IOException, CallFailure, TimelineEnded {
    Optional<Source.Probe> probe = recorder.probeIfDue();
    Optional<ChangeListResponse> page = nextPage();
    if (checkedConnections != client.connectionsOpened()) {
      recorder.checkSource();
      checkedConnections = client.connectionsOpened();
    }
    ChangeListResponse response =
        page.orElseThrow(() -> TimelineEnded.compacted(recorder.cursor()));
    probe.ifPresent(recorder::expect);
    long first = recorder.cursor() + 1;
    long complete = recorder.cursor();
    if (response.headerOrEmpty().revision() > complete) {
      if (response.attributesFrom() == 0) {
        // The history of 1.1.0 silently omits the keys that the user may not read, whereas a range
        // fails.
        client.call(
            KvService.RANGE,
            new RangeRequest()
                .key(Source.ZERO)
                .rangeEnd(Source.ZERO)
                .countOnly(true)
                .serializable(true));
      }
      for (Change change : response.changes()) {
        recorder.add(change);
      }
      skip = response.nextSkip();
      complete =
          response.more() ? response.nextRevision() - 1 : response.headerOrEmpty().revision();
    }
    snapshots.received(first, complete, response.attributesFrom());
    recorder.completeUpTo(complete);
    if (!response.more()) {
      Console.pause(IDLE_PAUSE);
    }
  }

  /** Returns empty if the next revision is compacted, and the member no longer retains it. */
  private Optional<ChangeListResponse> nextPage() throws CallFailure {
    try {
      return Optional.of(
          client.call(
              HistoryService.CHANGE_LIST,
              new ChangeListRequest()
                  .key(Source.ZERO)
                  .rangeEnd(Source.ZERO)
                  .minRevision(recorder.cursor() + 1)
                  .skip(skip)
                  .limit(CHANGES_PER_RESPONSE)
                  .values(true)
                  .attributes(true)
                  .allowCompacted(true)
                  .serializable(true)));
    } catch (CallFailure failure) {
      if (failure.is(EtcdError.COMPACTED)) {
        return Optional.empty();
      }
      throw failure;
    }
  }
}
