package io.conclave.net.http;

import io.conclave.settings.SettingsReader;
import java.util.List;

/**
 * The settings that decide which requests a member accepts, and how its clients log in. Each is
 * explained at its key in {@code reference.conf}.
 *
 * @param v2 whether the v1 and v2 APIs are served
 * @param hosts the host names that a request without TLS may address
 * @param authToken the kind of tokens that v3 clients get, in the syntax of {@code --auth-token}
 * @param bcryptCost the cost of new password hashes
 * @param initialRootPasswordFile the file with which authentication is enabled; empty for none
 */
public record AccessSettings(
    boolean v2,
    HostWhitelist hosts,
    String authToken,
    int bcryptCost,
    String initialRootPasswordFile) {
  /** The lowest cost that bcrypt defines. */
  public static final int BCRYPT_COST_MIN = 4;

  /** The highest cost that bcrypt defines. */
  public static final int BCRYPT_COST_MAX = 31;

  static AccessSettings from(SettingsReader http) {
    return new AccessSettings(
        http.flag("v2"),
        HostWhitelist.of(
            List.of(http.text("host-whitelist").split(",")),
            List.of(http.text("own-hosts").split(","))),
        http.text("auth-token"),
        http.integer("bcrypt-cost", BCRYPT_COST_MIN, BCRYPT_COST_MAX),
        http.text("initial-root-password-file"));
  }
}
