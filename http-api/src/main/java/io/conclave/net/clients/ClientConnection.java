package io.conclave.net.clients;

import io.conclave.auth.AuthState;
import io.conclave.base.Bytes;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.Optional;
import java.util.function.Function;

/**
 * Finds the {@link Client} of each request on one connection. It remembers the latest user and
 * token, so the usual request needs neither a look-up nor a second check of its token. The
 * connection itself counts for its latest user. Thread-safe.
 */
public final class ClientConnection {
  private final ClientTracking tracking;
  private final InetAddress address;
  private final Optional<Slots.Slot> slot;
  private volatile String certificate = "";
  private volatile Client withoutUser;
  private volatile User latestUser;
  private volatile Token latestToken;

  private record User(Bytes name, Client client) {}

  private record Token(String text, AuthState checkedIn, Bytes user) {}

  /** Describes a connection of another server, which counts against no limit. */
  public ClientConnection(ClientTracking tracking, InetAddress address) {
    this(tracking, address, client -> Optional.empty());
  }

  /** Describes a connection whose slot {@code open} provides. */
  public ClientConnection(
      ClientTracking tracking, InetAddress address, Function<Client, Optional<Slots.Slot>> open) {
    this.tracking = tracking;
    this.address = address;
    this.withoutUser = tracking.table().client(new ClientId("", NetUtil.toAddressString(address)));
    this.latestUser = new User(Bytes.EMPTY, withoutUser);
    this.latestToken = new Token("", tracking.users().state(), Bytes.EMPTY);
    this.slot = open.apply(withoutUser);
  }

  /** Sets the common name of the client's verified certificate, or "" if it has none. */
  public void setCertificate(String commonName) {
    if (certificate.isEmpty() && !commonName.isEmpty()) {
      certificate = commonName;
      withoutUser = newOwner(commonName);
    }
  }

  /** Returns the client of the requests that have no valid password or token. */
  public Client withoutUser() {
    if (withoutUser.isRemoved()) {
      withoutUser = lookUp(certificate);
    }
    return withoutUser;
  }

  /** Returns the client of a request with this token, which may be empty or invalid. */
  public Client ofToken(String token) {
    return ofUser(userOf(token));
  }

  /** Returns the user of a valid token, or else no bytes. */
  @SuppressWarnings("ReferenceEquality") // each change of the users makes a new instance
  Bytes userOf(String token) {
    if (token.isEmpty()) {
      return Bytes.EMPTY;
    }
    Token known = latestToken;
    AuthState auth = tracking.users().state();
    if (known.checkedIn != auth || !known.text.equals(token)) {
      known = new Token(token, auth, tracking.users().ofToken(token, address));
      latestToken = known;
    }
    return known.user;
  }

  String certificate() {
    return certificate;
  }

  InetAddress address() {
    return address;
  }

  Client ofUser(Bytes name) {
    if (name.isEmpty()) {
      return withoutUser();
    }
    User known = latestUser;
    if (!known.name.equals(name) || known.client.isRemoved()) {
      known = new User(name, newOwner(name.utf8()));
      latestUser = known;
    }
    return known.client;
  }

  private Client newOwner(String name) {
    Client client = lookUp(name);
    slot.ifPresent(held -> held.assign(client));
    return client;
  }

  private Client lookUp(String name) {
    return tracking.table().client(new ClientId(name, NetUtil.toAddressString(address)));
  }

  /** Returns false while the connection is beyond the limit, and serves only probes. */
  public boolean isAdmitted() {
    return slot.isEmpty() || slot.get().isAdmitted();
  }

  /**
   * Tries to admit the connection for {@code client}, and returns the error message if that fails.
   */
  public Optional<String> refusal(Client client) {
    return isAdmitted()
        ? Optional.empty()
        : slot.filter(held -> !held.admit(client)).map(Slots.Slot::refusal);
  }

  public ClientTracking tracking() {
    return tracking;
  }

  public void close() {
    slot.ifPresent(Slots.Slot::close);
  }
}
