package io.conclave.net.grpc;

import io.conclave.keyspace.key.KeyRanges;
import io.conclave.member.Requester;
import io.conclave.net.clients.Client;
import io.conclave.net.http.ClientAddress;
import io.conclave.net.wire.Waiter;
import java.util.function.Consumer;

/**
 * The data that identifies the client of a call.
 *
 * @param token the token issued by {@code Authenticate}, or "" if there is none
 * @param client the connection on which the call arrived
 * @param sender the client's row in the member's table
 * @param requester has gone once the client has canceled the call, or its deadline has passed
 * @param onFiltered learns the keys that the client may read, if the call leaves out all others
 */
public record Credentials(
    String token,
    ClientAddress client,
    Client sender,
    Requester requester,
    Consumer<KeyRanges> onFiltered) {
  private static final String SCHEME = "Bearer ";

  public Credentials(String token, ClientAddress client, Client sender, Requester requester) {
    this(token, client, sender, requester, readable -> {});
  }

  public Credentials withOnFiltered(Consumer<KeyRanges> listener) {
    return new Credentials(token, client, sender, requester, listener);
  }

  /** Strips the scheme of RFC 6750, which generic HTTP tools put before the token. */
  public static String tokenOf(String header) {
    return header.regionMatches(true, 0, SCHEME, 0, SCHEME.length())
        ? header.substring(SCHEME.length())
        : header;
  }

  /** Returns the credentials for a call that is carried out even if its client has gone. */
  public Credentials evenIfGone() {
    return new Credentials(
        token, client, sender, new Requester(() -> false, requester.repeatsElsewhere(), false));
  }

  /** Returns the credentials for a write that this member must make, whatever its client does. */
  public Credentials patient() {
    return new Credentials(token, client, sender, Requester.PATIENT);
  }

  /** Describes the call to a queue for memory, while it holds {@code heldBytes} of its own. */
  public Waiter waiter(long heldBytes) {
    return new Waiter(
        sender.id().tenant(), client, Waiter.REQUEST_BYTES + heldBytes, requester.hasGone());
  }

  /** Like {@link #waiter(long)}, for a call that holds its response. */
  public Waiter waiter(Message response) {
    return waiter(
        response.hasLazyList() ? 0 : 2 * (response.encodedBytes() - response.storedBytes()));
  }

  /** Omits the token, which must never appear in a log. */
  @Override
  public String toString() {
    return "Credentials[" + client + "]";
  }
}
