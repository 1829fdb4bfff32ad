package io.conclave.node.flags;

import io.conclave.api.auth.InitialRoot;
import io.conclave.api.auth.Passwords;
import io.conclave.api.auth.TokenOptions;
import io.conclave.net.http.AccessSettings;
import io.conclave.net.http.HostWhitelist;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.log.StartupLog;
import java.io.IOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Translates the flags that decide who may use a member into {@link AccessSettings}. */
public final class AccessFlags {
  private AccessFlags() {}

  /**
   * Returns the values of the flags that were given, by their keys in the configuration.
   *
   * @throws StartRefused if a restriction cannot be applied
   */
  static Map<String, Object> settings(FlagValues values, StartupLog log) throws StartRefused {
    Map<String, Object> settings = new HashMap<>();
    if (closesV2(values)) {
      settings.put("conclave.http.v2", false);
    }
    if (values.isGiven(Flag.HOST_WHITELIST)) {
      checkHosts(values, log);
      settings.put("conclave.http.host-whitelist", values.text(Flag.HOST_WHITELIST));
    }
    if (values.isGiven(Flag.AUTH_TOKEN)) {
      checkTokens(values, log);
      settings.put("conclave.http.auth-token", values.text(Flag.AUTH_TOKEN));
    }
    if (values.isGiven(Flag.BCRYPT_COST) && isUsableCost(values.number(Flag.BCRYPT_COST), log)) {
      settings.put("conclave.http.bcrypt-cost", values.number(Flag.BCRYPT_COST));
    }
    String passwordFile = values.text(Flag.INITIAL_ROOT_PASSWORD_FILE);
    if (!passwordFile.isEmpty()) {
      checkRootPassword(passwordFile, log);
      settings.put("conclave.http.initial-root-password-file", passwordFile);
    }
    return settings;
  }

  private static void checkRootPassword(String file, StartupLog log) throws StartRefused {
    try {
      if (InitialRoot.readPassword(Path.of(file)).hasInvisibleCharacters()) {
        log.warn(
            "--initial-root-password-file: "
                + file
                + " has surrounding spaces or invisible characters, which are part of the"
                + " password: if that is a mistake, log in with them and run 'user passwd root'");
      }
    } catch (IOException | InvalidPathException unusable) {
      throw StartRefused.because("--initial-root-password-file: %s", unusable.getMessage());
    }
  }

  /**
   * Refuses the flags that restrict access, and that a proxy cannot apply. The role is known only
   * after the data directory has been read.
   */
  public static void checkForProxy(FlagValues values, StartupLog log) throws StartRefused {
    // The default of --conventions=etcd3 leaves it to the members whether v2 is served.
    boolean isRequested = values.isGiven(Flag.ENABLE_V2) || values.isGiven(Flag.V2_DEPRECATION);
    if (isRequested && closesV2(values)) {
      throw contradiction(
          values, "the proxy mode, which forwards v2 requests: set it on the members");
    }
    if (!values.text(Flag.INITIAL_ROOT_PASSWORD_FILE).isEmpty()) {
      throw StartRefused.flags(
          "a proxy cannot apply --initial-root-password-file: set it on the members");
    }
    for (Flag flag : List.of(Flag.AUTH_TOKEN, Flag.BCRYPT_COST)) {
      if (values.isGiven(flag)) {
        log.warn("--%s has no effect: only members log clients in".formatted(flag.flagName()));
      }
    }
  }

  static boolean servesV2(FlagValues values) {
    return values.isOn(Flag.ENABLE_V2) && values.text(Flag.V2_DEPRECATION).equals("not-yet");
  }

  private static boolean closesV2(FlagValues values) throws StartRefused {
    boolean closes = !servesV2(values);
    if (closes && values.isOn(Flag.ENABLE_V2) && values.isGiven(Flag.ENABLE_V2)) {
      throw contradiction(values, "--enable-v2=true");
    }
    if (closes && values.text(Flag.V3).equals("off")) {
      throw contradiction(values, "--v3 off: no API would be left");
    }
    return closes;
  }

  private static StartRefused contradiction(FlagValues values, String other) {
    Flag flag = values.isOn(Flag.ENABLE_V2) ? Flag.V2_DEPRECATION : Flag.ENABLE_V2;
    return StartRefused.flags(
        "--%s=%s closes the v2 API and contradicts %s"
            .formatted(flag.flagName(), values.text(flag), other));
  }

  /** Warns of a list that locks out the clients that follow this member's own URLs. */
  private static void checkHosts(FlagValues values, StartupLog log) {
    HostWhitelist hosts = HostWhitelist.of(values.list(Flag.HOST_WHITELIST));
    for (MemberUrl url : values.urls(Flag.ADVERTISE_CLIENT_URLS)) {
      if (url.scheme().equals("http") && !hosts.allows(url.hostPort())) {
        log.warn(
            "--host-whitelist lacks %s: HTTP requests for %s are refused, also those of conclavectl"
                .formatted(url.host(), url));
      }
    }
  }

  private static void checkTokens(FlagValues values, StartupLog log) throws StartRefused {
    TokenOptions options;
    try {
      options = TokenOptions.parse(values.text(Flag.AUTH_TOKEN));
    } catch (TokenOptions.Invalid invalid) {
      String problem = "--auth-token: auth: invalid auth options: " + invalid.getMessage();
      throw invalid.getCause() == null
          ? StartRefused.invalid(problem)
          : StartRefused.because("%s", problem);
    }
    for (String name : options.unknown()) {
      log.warn("--auth-token: the option %s is unknown and has no effect".formatted(name));
    }
    if (options.jwt().isPresent() && values.isGiven(Flag.AUTH_TOKEN_TTL)) {
      log.warn("--auth-token-ttl has no effect on a JWT: its lifetime is ttl= in --auth-token");
    }
  }

  /** As in etcd, a cost that bcrypt does not define is replaced by the default. */
  private static boolean isUsableCost(long cost, StartupLog log) {
    if (cost < AccessSettings.BCRYPT_COST_MIN || cost > AccessSettings.BCRYPT_COST_MAX) {
      log.ignored(
          Flag.BCRYPT_COST.flagName(),
          "--bcrypt-cost=%d is not between %d and %d: the default applies"
              .formatted(cost, AccessSettings.BCRYPT_COST_MIN, AccessSettings.BCRYPT_COST_MAX));
      return false;
    }
    if (cost > Passwords.USUAL_COST_MAX) {
      log.warn(
          "--bcrypt-cost=%d makes each password check %d times as slow as the default: logins may time out"
              .formatted(cost, 1L << (cost - Long.parseLong(Flag.BCRYPT_COST.defaultText()))));
    }
    return true;
  }
}
