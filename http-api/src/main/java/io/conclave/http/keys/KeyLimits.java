package io.conclave.http.keys;

import static io.conclave.raft.core.Require.require;

import io.conclave.http.HttpSettings;
import io.conclave.http.RequestTarget;
import io.conclave.http.keys.Parameters.Parameter;
import io.conclave.keyspace.tree.KeyPath;
import io.conclave.raft.core.Bytes;

/**
 * How large a request for a key may be.
 *
 * @param formBytesMax of a form body
 * @param keyBytesMax of the whole decoded path below the prefix of the API
 * @param keyDepthMax components of a key
 * @param valueBytesMax of a decoded value
 * @param txnOperationsMax of a v3 transaction; a nested one has what the outer ones leave
 * @param requestBytesMax of a v3 request that writes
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
   * The key that a path names; the root for one that is too long, which {@link #problem} refuses.
   *
   * @param prefixBytes of the path that belong to the API, such as {@code /v2/keys}
   */
  public KeyPath key(RequestTarget target, int prefixBytes) {
    Bytes path = target.path();
    int keyBytes = path.length() - prefixBytes;
    return keyBytes <= 0 || keyBytes > keyBytesMax
        ? KeyPath.ROOT
        : KeyPath.of(path.slice(prefixBytes, path.length()));
  }

  /**
   * The first limit that a request exceeds, that of forms excepted; "" if none.
   *
   * @param keyBytes of its path, below the prefix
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
