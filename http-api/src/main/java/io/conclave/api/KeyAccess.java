package io.conclave.api;

import io.conclave.keyspace.command.KeyEvent;
import io.conclave.keyspace.command.Lookup;
import io.conclave.keyspace.command.Outcome;
import io.conclave.keyspace.command.V2Error;
import io.conclave.member.MemberReply;
import io.conclave.net.access.HttpAccess;
import io.conclave.net.clients.ClientRequest;
import io.conclave.net.grpc.EtcdError;
import io.conclave.net.grpc.Status;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.ProposalTracker.Failure;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/** Passes the outcomes of v1 and v2 requests to the access log and to the table of clients. */
public final class KeyAccess {
  private KeyAccess() {}

  /** Notes that a limit has refused the request, and returns the response that says so. */
  public static <T> T refused(HttpRequest request, T response) {
    ClientRequest.of(request).note(HttpAccess::markOverloaded);
    return response;
  }

  public static void note(HttpRequest request, Lookup found) {
    ClientRequest.of(request)
        .note(line -> {
          switch (found) {
            case Lookup.Found(KeyEvent event) -> line.succeeded(event);
            case Lookup.Refused(V2Error error) -> line.failed(error);
          }
        });
  }

  public static void note(HttpRequest request, MemberReply<Outcome> reply) {
    ClientRequest account = ClientRequest.of(request);
    switch (reply) {
      case MemberReply.Done(Outcome.Changed(KeyEvent event), LogPosition position) ->
          account.note(line -> line.succeeded(event));
      case MemberReply.Done(Outcome.Refused(V2Error error), LogPosition position) -> {
        account.note(line -> line.failed(error));
        if (error.code() == V2Error.Code.QUOTA_EXCEEDED) {
          account.sender().countQuotaRefusal();
        }
      }
      case MemberReply.Failed(Failure why)
          when EtcdError.of(why).code() == Status.Code.RESOURCE_EXHAUSTED ->
          account.note(HttpAccess::markOverloaded);
      default -> {}
    }
  }
}
