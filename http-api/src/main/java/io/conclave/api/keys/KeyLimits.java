package io.conclave.api.keys;

import static io.conclave.base.Require.require;

import io.conclave.api.keys.Parameters.Parameter;
import io.conclave.base.Bytes;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.net.http.HttpSettings;
import io.conclave.net.http.RequestTarget;

/**
 * The size limits of requests for keys.
 *
 * @param formBytesMax maximum size of a form body
 * @param keyBytesMax maximum size of the decoded path after the API's prefix
 * @param keyDepthMax maximum number of components of a key
 * @param valueBytesMax maximum size of a decoded value
 * @param txnOperationsMax maximum number of operations in a v3 transaction; a nested transaction
 *     may use what the outer ones leave
 * @param requestBytesMax maximum size of a v3 write request
 */
public record KeyLimits(
    int formBytesMax,
    int keyBytesMax,
    int keyDepthMax,
    int valueBytesMax,
    int txnOperationsMax,
    int requestBytesMax) {
  public KeyLimits {
    require(formBytesMax > 0, "form limit of %d bytes", formBytesMax);
    require(keyBytesMax > 0, "key limit of %d bytes", keyBytesMax);
    require(keyDepthMax > 0, "key depth limit of %d", keyDepthMax);
    require(valueBytesMax > 0, "value limit of %d bytes", valueBytesMax);
  }

  public static KeyLimits of(HttpSettings settings) {
    return new KeyLimits(
        settings.formBytesMax(),
        settings.keyBytesMax(),
        settings.keyDepthMax(),
        settings.valueBytesMax(),
        settings.v3Api().txnOperationsMax(),
        settings.v3Api().requestBytesMax());
  }

  /**
   * Returns the key that a path names. Returns the root if the path is too long; {@link #problem}
   * then refuses the request.
   *
   * @param prefixBytes length of the API's prefix in the path, such as {@code /v2/keys}
   */
  public KeyPath key(RequestTarget target, int prefixBytes) {
    Bytes path = target.path();
    int keyBytes = path.length() - prefixBytes;
    return keyBytes <= 0 || keyBytes > keyBytesMax
        ? KeyPath.ROOT
        : KeyPath.of(path.slice(prefixBytes, path.length()));
  }

  /**
   * Describes the first limit that a request exceeds, or returns "". The form limit is not checked
   * here.
   *
   * @param keyBytes length of the request's path after the prefix
   */
  public String problem(int keyBytes, KeyPath key, Parameters parameters) {
    if (keyBytes > keyBytesMax) {
      return tooLarge("key", keyBytes, keyBytesMax);
    }
    if (key.depth() > keyDepthMax) {
      return "the key has %d components, the limit is %d".formatted(key.depth(), keyDepthMax);
    }
    int valueBytes = parameters.get(Parameter.VALUE).map(Bytes::length).orElse(0);
    return valueBytes > valueBytesMax ? tooLarge("value", valueBytes, valueBytesMax) : "";
  }

  private static String tooLarge(String what, int bytes, int bytesMax) {
    return "the %s has %d bytes, the limit is %d".formatted(what, bytes, bytesMax);
  }
}
