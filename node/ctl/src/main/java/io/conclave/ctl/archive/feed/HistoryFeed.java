package io.conclave.ctl.archive.feed;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.process.Console;
import io.conclave.net.grpc.Change;
import io.conclave.net.grpc.ChangeListRequest;
import io.conclave.net.grpc.ChangeListResponse;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.HistoryService;
import io.conclave.net.grpc.Status.Code;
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
    if (response.attributesFrom() == 0) { // Such a member silently omits keys from its history.
      throw new CallFailure(
          Code.FAILED_PRECONDITION, "the member runs Conclave 1.1.0 or older: upgrade it");
    }
    probe.ifPresent(recorder::expect);
    long first = recorder.cursor() + 1;
    long complete = recorder.cursor();
    if (response.headerOrEmpty().revision() > complete) {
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
    return client.callUnless(
        EtcdError.COMPACTED,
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
            .serializable(true));
  }
}
