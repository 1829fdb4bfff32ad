package io.conclave.ctl.v2;

import io.conclave.ctl.grpc.CallFailure;
import io.conclave.ctl.grpc.Client;
import io.conclave.ctl.grpc.ResumingWatch;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.process.Console;
import io.conclave.ctl.process.Failure;
import io.conclave.net.grpc.Event;
import io.conclave.net.grpc.WatchCreateRequest;
import io.conclave.net.grpc.WatchResponse;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.SynchronousQueue;

/**
 * Watches a name that means different keys in v2 and v3: {@code set a} writes {@code /a}, and
 * {@code put a} writes {@code a}. The user needs the permission for only one of them.
 */
final class WatchOfBothApis implements KeyEvents, AutoCloseable {
  /** Each element returns one event or throws one failure. */
  private final BlockingQueue<KeyEvents> results = new SynchronousQueue<>();

  private final Thread v3;
  private final Thread v2;

  WatchOfBothApis(Watch ofV2, Cluster forV3, String key, Console console) {
    v3 = Thread.startVirtualThread(() -> followV3(forV3, key, console));
    v2 = Thread.startVirtualThread(() -> followV2(ofV2));
  }

  @Override
  public KeyEvent next() throws Failure {
    try {
      return results.take().next();
    } catch (InterruptedException ended) {
      throw new Failure(Failure.REFUSED, "interrupted");
    }
  }

  private void followV2(Watch watch) {
    try {
      try {
        while (true) {
          KeyEvent event = watch.next();
          results.put(() -> event);
        }
      } catch (Failure failure) {
        if (failure instanceof KeyCommands.Unauthorized) {
          v3.join();
        }
        fail(failure);
      }
    } catch (InterruptedException closed) {
      // Nobody waits for further events.
    }
  }

  private void followV3(Cluster cluster, String key, Console console) {
    WatchCreateRequest create = new WatchCreateRequest().key(key).prevKv(true);
    try (Client client = cluster.v3Client();
        var watch = new ResumingWatch(client, create, console.err())) {
      if (cluster.reportsV3() && client.reachesMember() && !watch.next().canceled()) {
        forward(watch, client);
      }
    } catch (Failure | InterruptedException unavailableOrClosed) {
      // The v2 watch alone decides the outcome.
    }
  }

  private void forward(ResumingWatch watch, Client client) throws InterruptedException {
    try {
      for (WatchResponse response = watch.next(); !response.canceled(); response = watch.next()) {
        for (Event change : response.events()) {
          KeyEvent event =
              KeyEvent.ofV3(
                  change.eventType() == Event.EventType.PUT ? "set" : "delete",
                  change.kv().orElseThrow(),
                  change.prevKv(),
                  response.headerOrEmpty(),
                  client);
          results.put(() -> event);
        }
      }
      fail(Failure.error(Failure.SERVER, "watch is canceled by the server"));
    } catch (CallFailure failure) {
      fail(Failure.error(Failure.SERVER, failure.text()));
    }
  }

  private void fail(Failure failure) throws InterruptedException {
    results.put(() -> {
      throw failure;
    });
  }

  @Override
  public void close() {
    v2.interrupt();
    v3.interrupt();
  }
}
