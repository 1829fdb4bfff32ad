package io.conclave.api.v2;

import static io.conclave.api.keys.Parameters.Parameter.DIR;
import static io.conclave.api.keys.Parameters.Parameter.PREV_EXIST;
import static io.conclave.api.keys.Parameters.Parameter.PREV_INDEX;
import static io.conclave.api.keys.Parameters.Parameter.QUORUM;
import static io.conclave.api.keys.Parameters.Parameter.RECURSIVE;
import static io.conclave.api.keys.Parameters.Parameter.SORTED;
import static io.conclave.api.keys.Parameters.Parameter.STREAM;
import static io.conclave.api.keys.Parameters.Parameter.VALUE;
import static io.conclave.api.keys.Parameters.Parameter.WAIT;
import static io.conclave.api.keys.Parameters.Parameter.WAIT_INDEX;

import io.conclave.api.keys.KeyLimits;
import io.conclave.api.keys.KeyRequest;
import io.conclave.api.keys.KeyRequest.Method;
import io.conclave.api.keys.Parameters;
import io.conclave.base.Bytes;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.V2Error.Code;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.net.http.RequestBody;
import io.conclave.net.http.RequestTarget;
import io.conclave.watch.WatchQuery;
import java.util.Optional;

/**
 * Parses a request to {@code /v2/keys} into a {@link KeyRequest}, which holds the error of the
 * first failing check if the request is invalid (spec v2-keys §2 to §4). Pure: no clock, no store,
 * one call per request.
 */
final class KeyRequestParser {
  /** Length of the part of a request's path that precedes the key. */
  private static final int PREFIX_LENGTH = "/v2/keys".length();

  private static final Bytes SOME_NAME_IN_ORDER = Bytes.utf8("0".repeat(20));

  private final KeyLimits limits;

  KeyRequestParser(KeyLimits limits) {
    this.limits = limits;
  }

  /**
   * @param target a cleaned path at or below {@code /v2/keys}
   * @param contentType the value of the Content-Type header, or "" if there is none
   */
  KeyRequest parse(Method method, RequestTarget target, String contentType, RequestBody body) {
    String type = method.readsForm() ? contentType : "";
    Parameters parameters = Parameters.of(type, body, limits.formBytesMax(), target.rawQuery());
    Checks checks = new Checks(parameters);
    checks.fail(Code.INVALID_FORM, parameters.problem());
    KeyPath key = limits.key(target, PREFIX_LENGTH);
    KeyRequest request = read(method, key, parameters, checks);
    // Our own limits come last, so that they never hide one of etcd's errors. For an in-order key
    // they include the generated name, or the key could not be requested later.
    KeyPath named = method == Method.POST ? key.child(SOME_NAME_IN_ORDER) : key;
    int keyBytes = target.path().length() - PREFIX_LENGTH + named.length() - key.length();
    checks.fail(Code.INVALID_FIELD, limits.problem(keyBytes, named, parameters));
    return checks.error().<KeyRequest>map(KeyRequest.Invalid::new).orElse(request);
  }

  /**
   * Runs the checks in the order of spec v2-keys §3. The caller gets the first failure from {@code
   * checks}.
   */
  private static KeyRequest read(Method method, KeyPath key, Parameters parameters, Checks checks) {
    long prevIndex = checks.index(PREV_INDEX);
    long waitIndex = checks.index(WAIT_INDEX);
    boolean recursive = checks.flag(RECURSIVE);
    checks.flag(SORTED);
    boolean wait = checks.flag(WAIT);
    boolean dir = checks.flag(DIR);
    boolean quorum = checks.flag(QUORUM);
    boolean stream = checks.flag(STREAM);
    if (wait && method != Method.GET) {
      checks.fail(Code.INVALID_FIELD, "\"wait\" can only be used with GET requests");
    }
    Bytes prevValue = checks.prevValue();
    Ttl ttl = checks.ttl();
    Optional<Boolean> prevExist = checks.choice(PREV_EXIST);
    boolean refresh = checks.refresh();

    Bytes value = parameters.get(VALUE).orElse(Bytes.EMPTY);
    return switch (method) {
      case HEAD -> new KeyRequest.Get(key, recursive, false, false);
      case GET ->
          wait && !quorum
              ? new KeyRequest.Watch(new WatchQuery(key, recursive, false, stream, waitIndex))
              : new KeyRequest.Get(key, recursive, false, quorum);
      case POST -> new KeyRequest.Write(new Command.CreateInOrder(key, value, dir, ttl), recursive);
      case PUT -> {
        Command.Condition condition = condition(prevValue, prevIndex);
        Command put;
        if (prevExist.equals(Optional.of(false))) {
          put = new Command.Create(key, value, dir, ttl);
        } else if (isGiven(condition)) {
          put = new Command.CompareAndSwap(key, value, dir, ttl, refresh, condition);
        } else if (prevExist.isPresent()) {
          put = new Command.Update(key, value, dir, ttl, refresh);
        } else {
          put = new Command.Set(key, value, dir, ttl, refresh);
        }
        yield new KeyRequest.Write(put, recursive);
      }
      case DELETE -> {
        Command.Condition condition = condition(prevValue, prevIndex);
        yield new KeyRequest.Write(
            isGiven(condition)
                ? new Command.CompareAndDelete(key, condition)
                : new Command.Delete(key, dir, recursive),
            recursive);
      }
    };
  }

  private static Command.Condition condition(Bytes prevValue, long prevIndex) {
    return new Command.Condition(!prevValue.isEmpty(), prevValue, prevIndex);
  }

  private static boolean isGiven(Command.Condition condition) {
    return condition.hasPrevValue() || condition.prevIndex() != 0;
  }
}
