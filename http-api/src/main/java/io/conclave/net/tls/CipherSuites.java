package io.conclave.net.tls;

import java.util.List;
import java.util.stream.Stream;

/** The cipher suites that etcd knows by name, grouped by whether Conclave offers them. */
public final class CipherSuites {
  /** The suites of TLS 1.3. As in Go, they are always enabled together with that version. */
  public static final List<String> TLS_1_3 =
      List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");

  /** The default suites of TLS 1.2, which have forward secrecy and no padding. */
  private static final List<String> AEAD =
      List.of(
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

  /** Suites of TLS 1.2 that a server offers only if they are listed. */
  private static final List<String> CBC =
      List.of(
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_256_CBC_SHA",
          "TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA");

  /** Suites that Go classifies as insecure. The JDK or BoringSSL lacks each of them. */
  private static final List<String> INSECURE =
      List.of(
          "TLS_RSA_WITH_RC4_128_SHA",
          "TLS_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA",
          "TLS_RSA_WITH_AES_256_CBC_SHA",
          "TLS_RSA_WITH_AES_128_CBC_SHA256",
          "TLS_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_RSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_ECDSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_RC4_128_SHA",
          "TLS_ECDHE_RSA_WITH_3DES_EDE_CBC_SHA",
          "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256");

  /** The suites that a server offers unless others are listed. */
  static final List<String> DEFAULT = Stream.concat(TLS_1_3.stream(), AEAD.stream()).toList();

  private CipherSuites() {}

  /** Returns IANA's name of a suite. Go also has names without the hash for two ChaCha20 suites. */
  public static String standardName(String name) {
    return name.endsWith("_WITH_CHACHA20_POLY1305") ? name + "_SHA256" : name;
  }

  /** Returns whether this is a suite of TLS 1.2 that can be enabled. */
  public static boolean isUsableWithTls12(String standardName) {
    return AEAD.contains(standardName) || CBC.contains(standardName);
  }

  /** Returns whether this is a suite that etcd accepts, but that is never offered here. */
  public static boolean isInsecure(String standardName) {
    return INSECURE.contains(standardName);
  }
}
