package io.conclave.net.clients;

/**
 * The identity under which a member counts a client.
 *
 * @param name the authenticated user, or else the certificate's common name, or else ""; it may
 *     contain any character
 * @param address the IP address, without a port
 */
public record ClientId(String name, String address) {
  /** Stands for all clients that arrive while the table is full. */
  public static final ClientId OTHERS = new ClientId("", "others");

  private static final int NAME_CHARS_MAX = 256;

  public ClientId {
    name = name.substring(0, Math.min(name.length(), NAME_CHARS_MAX));
  }

  /** Returns the identity that takes turns: the user at all addresses, or else the address. */
  public String tenant() {
    return name.isEmpty() ? address : name;
  }

  @Override
  public String toString() {
    return name.isEmpty() ? address : name + "@" + address;
  }
}
