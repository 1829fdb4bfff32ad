package io.conclave.api.admin;

import io.conclave.api.MemberGateways;
import io.conclave.json.JsonDocument;
import io.conclave.member.peer.PeerAddress;
import io.conclave.member.recovery.Conflict;
import io.conclave.net.http.Responses;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.http.javadsl.model.HttpResponse;

/** Serves {@code /admin/overruled}: lists the open {@link Conflict}s, or gives up their writes. */
public final class OverruledRoute {
  private final MemberGateways gateways;

  public OverruledRoute(MemberGateways gateways) {
    this.gateways = gateways;
  }

  public HttpResponse list() {
    return response(
        gateways.published().conflicts().get().stream().filter(each -> !each.isSettled()).toList());
  }

  public CompletionStage<HttpResponse> giveUp() {
    return gateways
        .member()
        .giveUp(any -> true)
        .thenApply(settled ->
            settled
                .map(OverruledRoute::response)
                .orElseGet(() ->
                    Responses.plainError(503, "the member is starting or stopping: try again\n")));
  }

  private static HttpResponse response(List<Conflict> conflicts) {
    return Responses.json(
        JsonDocument.of(json -> {
          json.writeArrayPropertyStart("overruled");
          for (Conflict conflict : conflicts) {
            json.writeStartObject();
            json.writeStringProperty("id", conflict.member().toString());
            json.writeStringProperty(
                "address",
                conflict.address().isEmpty() ? "" : PeerAddress.forDisplay(conflict.address()));
            json.writeEndObject();
          }
          json.writeEndArray();
        }),
        List.of());
  }
}
