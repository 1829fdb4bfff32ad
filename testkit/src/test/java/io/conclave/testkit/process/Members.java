package io.conclave.testkit.process;

import io.conclave.base.Bytes;
import io.conclave.json.JsonMappers;
import io.conclave.testkit.wire.WireConnection;
import io.conclave.testkit.wire.WireHeader;
import io.conclave.testkit.wire.WireRequest;
import io.conclave.testkit.wire.WireResponse;
import java.io.IOException;
import java.net.URI;
import java.util.List;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectMapper;

/** The members API, asked at one member. */
public record Members(MemberProcess asked) {
  private static final ObjectMapper JSON = JsonMappers.create();
  private static final String PATH = "/v2/members";

  public static Members of(MemberProcess asked) {
    return new Members(asked);
  }

  /** Adds a member that has not been started yet. */
  public void add(MemberProcess member) throws IOException {
    expect(201, tryAdd(member.peerUrl()));
  }

  public void remove(MemberProcess member) throws IOException {
    expect(204, tryRemove(id(member)));
  }

  /** Updates the peer URL of a member. */
  public void move(MemberProcess member, URI peerUrl) throws IOException {
    expect(204, withUrl("PUT", PATH + "/" + id(member), peerUrl));
  }

  public WireResponse tryAdd(URI peerUrl) throws IOException {
    return withUrl("POST", PATH, peerUrl);
  }

  private WireResponse withUrl(String method, String path, URI peerUrl) throws IOException {
    String body = "{\"peerURLs\":[\"" + peerUrl + "\"]}";
    return exchange(
        new WireRequest(
            method,
            path,
            List.of(new WireHeader("Content-Type", "application/json")),
            Optional.of(Bytes.utf8(body))));
  }

  public WireResponse tryRemove(String id) throws IOException {
    return exchange(new WireRequest("DELETE", PATH + "/" + id, List.of(), Optional.empty()));
  }

  public String id(MemberProcess member) throws IOException {
    String list = exchange(WireRequest.get(PATH)).body().utf8();
    for (JsonNode known : JSON.readTree(list).path("members")) {
      if (known.path("peerURLs").path(0).asString().equals(member.peerUrl().toString())) {
        return known.path("id").asString();
      }
    }
    throw new AssertionError(member.name() + " is none of " + list);
  }

  private WireResponse exchange(WireRequest request) throws IOException {
    return WireConnection.exchange(asked.clientUrl(), request, ProcessCluster.PATIENCE);
  }

  private void expect(int status, WireResponse response) {
    if (response.head().status() != status) {
      throw new AssertionError(
          response.head().status() + " " + response.body().utf8() + asked.logTail());
    }
  }
}
