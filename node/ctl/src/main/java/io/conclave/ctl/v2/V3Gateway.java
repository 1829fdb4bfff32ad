package io.conclave.ctl.v2;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.base.Bytes;
import io.conclave.client.ClusterClient.Credentials;
import io.conclave.client.ClusterClient.Request;
import io.conclave.client.ClusterClient.Response;
import io.conclave.ctl.http.Cluster;
import io.conclave.ctl.http.Json;
import io.conclave.ctl.process.Failure;
import java.io.IOException;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;

/**
 * Calls the JSON form of the v3 API as the user of {@code --username}. Safe for any thread that
 * passes its own {@link Cluster}.
 */
public final class V3Gateway {
  private static final int OK = 200;
  private static final int UNAUTHORIZED = 401;

  private volatile String token = "";

  /**
   * Fetches a token if a user is given. A refusal is not reported here, but by later calls that
   * need a token.
   */
  public void authenticate(Cluster cluster) throws Failure {
    Optional<Credentials> user = cluster.credentials();
    if (user.isPresent()) {
      String body =
          "{\"name\":%s,\"password\":%s}"
              .formatted(Json.quote(user.get().user()), Json.quote(user.get().password()));
      // Without a content type, --debug does not print the body.
      var request = new Request("POST", "/v3/auth/authenticate", Map.of(), Bytes.utf8(body));
      token = json(cluster.send(request, true)).at("token").text();
    }
  }

  /**
   * Sends a call that may be repeated, and replaces the token if it has expired.
   *
   * @param path below {@code /v3/}
   * @return a response with any status below 500
   */
  public Response send(Cluster cluster, String path, String body) throws Failure {
    Response response = cluster.send(request(path, body), true);
    if (response.status() == UNAUTHORIZED && cluster.credentials().isPresent()) {
      authenticate(cluster);
      return cluster.send(request(path, body), true);
    }
    return response;
  }

  Request request(String path, String body) {
    String current = token;
    Map<String, String> headers =
        current.isEmpty()
            ? Map.of("Content-Type", "application/json")
            : Map.of("Content-Type", "application/json", "Authorization", current);
    return new Request("POST", "/v3/" + path, headers, Bytes.utf8(body));
  }

  /**
   * Returns the JSON body of a successful response.
   *
   * @throws Failure if the response is an error
   */
  public static Json result(Response response) throws Failure {
    Json json = json(response);
    if (response.status() != OK || !json.isObject()) {
      throw Failure.error(Failure.SERVER, problem(response));
    }
    return json;
  }

  /** Returns the message of an error response, or else a text with its status. */
  static String problem(Response response) {
    String message = json(response).at("message").text();
    return message.isEmpty() ? "the v3 API responds with status " + response.status() : message;
  }

  /** Returns the parsed body, or {@link Json#NONE} if it is not JSON. */
  static Json json(Response response) {
    try {
      return Json.parse(response.body());
    } catch (IOException notJson) {
      return Json.NONE;
    }
  }

  /** Encodes a key or value in base64, as the JSON API requires. */
  static String encode(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  static String decode(Json bytes) throws Failure {
    return decodeBytes(bytes).utf8();
  }

  public static Bytes decodeBytes(Json bytes) throws Failure {
    try {
      return Bytes.adopt(Base64.getDecoder().decode(bytes.text()));
    } catch (IllegalArgumentException notBase64) {
      throw Failure.error(Failure.SERVER, "a key in a v3 response is not in base64");
    }
  }
}
