package io.conclave.testkit.bench;

import io.conclave.base.Bytes;
import io.conclave.net.grpc.KeyValue;
import java.io.IOException;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.stream.IntStream;

/**
 * The objects of the Kubernetes workload, and the last acknowledged write of each. An object is
 * known by its number. Its value is derived from its number and version, so any value that a server
 * returns can be checked without being stored. Only one thread at a time may write an object.
 */
final class KubernetesObjects {
  static final int VALUE_BYTES = 5_000;

  /** Objects are dealt to the resources in turn, and those of a resource to its namespaces. */
  static final List<String> RESOURCES =
      List.of(
          "pods",
          "configmaps",
          "secrets",
          "deployments",
          "replicasets",
          "jobs",
          "events",
          "endpointslices");

  static final int NAMESPACES = 30;

  /** The version of an object, and the revision at which it was written. */
  record Written(long version, long revision) {
    static Written of(KeyValue keyValue) {
      return new Written(keyValue.version(), keyValue.modRevision());
    }
  }

  /** Null for an object that does not exist. */
  private final AtomicReferenceArray<Written> written;

  KubernetesObjects(int count) {
    written = new AtomicReferenceArray<>(count);
  }

  int count() {
    return written.length();
  }

  Written writtenOrNull(int object) {
    return written.get(object);
  }

  void acknowledge(int object, Written writeOrNull) {
    written.set(object, writeOrNull);
  }

  /** Returns the numbers of the existing objects of a resource. */
  IntStream existing(int resource) {
    return IntStream.iterate(
            resource, object -> object < count(), object -> object + RESOURCES.size())
        .filter(object -> written.get(object) != null);
  }

  static int resource(int object) {
    return object % RESOURCES.size();
  }

  static int namespace(int object) {
    return object / RESOURCES.size() % NAMESPACES;
  }

  /** Returns the path of a resource, without a final slash. */
  static String directory(int resource) {
    return "/registry/" + RESOURCES.get(resource);
  }

  static String directory(int resource, int namespace) {
    return directory(resource) + "/team-" + namespace;
  }

  static String key(int object) {
    return directory(resource(object), namespace(object)) + "/workload-5d8f7c9b64-" + object;
  }

  /** Returns random bytes, which no server can compress. */
  static Bytes value(int object, long version) {
    byte[] value = new byte[VALUE_BYTES];
    new SplittableRandom(version << Integer.SIZE | object).nextBytes(value);
    return Bytes.adopt(value);
  }

  /**
   * Checks that a key is an object of {@code resource} with the value of its version.
   *
   * @return the number of the object
   */
  int check(KeyValue keyValue, int resource) throws IOException {
    String key = keyValue.key().utf8();
    String number = key.substring(key.lastIndexOf('-') + 1);
    int object;
    try {
      object = Integer.parseInt(number);
    } catch (NumberFormatException e) {
      throw new IOException("the server returned the unknown key '" + key + "'", e);
    }
    if (object >= count()
        || resource(object) != resource
        || !key.equals(key(object))
        || written.get(object) == null) {
      throw new IOException(
          "the server returned " + key + ", which is not in " + directory(resource));
    }
    if (!keyValue.value().equals(value(object, keyValue.version()))) {
      throw new IOException(
          "the server returned a wrong value for " + key + " at " + Written.of(keyValue));
    }
    return object;
  }

  /** Like {@link #check}, and checks that a read at {@code revision} may return this version. */
  void checkAt(KeyValue keyValue, int resource, long revision) throws IOException {
    int object = check(keyValue, resource);
    Written read = Written.of(keyValue);
    Written last = written.get(object);
    // A write whose response is still on its way can be newer than the last acknowledged one.
    boolean stale =
        last.revision <= revision && !read.equals(last) && read.version != last.version + 1;
    if (stale || read.revision > revision) {
      throw new IOException(
          "a read of %s at revision %d returned %s, but the last write was %s"
              .formatted(key(object), revision, read, last));
    }
  }
}
