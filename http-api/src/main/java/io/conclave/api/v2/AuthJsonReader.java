package io.conclave.api.v2;

import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.base.Bytes;
import io.conclave.json.JsonMappers;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.BiConsumer;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.ObjectReader;

/**
 * Parses users and roles from JSON as Go does: field names are case-insensitive, the last duplicate
 * counts, {@code null} means absent, and text after the value is ignored (spec v2-auth §3, §4).
 * Requests and etcd's store use the same format.
 */
public final class AuthJsonReader {
  private static final ObjectReader JSON = JsonMappers.create().reader();

  private AuthJsonReader() {}

  /** Signals JSON that does not have the expected structure. */
  private static final class Malformed extends RuntimeException {
    private static final long serialVersionUID = 1;

    Malformed() {
      super("", null, false, false);
    }
  }

  /** A user as given in a request or in etcd's store. */
  public static final class GivenUser {
    public Bytes name = Bytes.EMPTY;
    public Bytes password = Bytes.EMPTY;
    public Names roles = Names.NULL;
    Names grant = Names.NULL;
    Names revoke = Names.NULL;

    /** Parses a user. Returns empty if the body is malformed. */
    public static Optional<GivenUser> read(Bytes body) {
      GivenUser user = new GivenUser();
      boolean valid =
          readObject(
              body,
              (field, value) -> {
                switch (field) {
                  case "user" -> user.name = text(value, user.name);
                  case "password" -> user.password = text(value, user.password);
                  case "roles" -> user.roles = names(value);
                  case "grant" -> user.grant = names(value);
                  case "revoke" -> user.revoke = names(value);
                  default -> {}
                }
              });
      return valid ? Optional.of(user) : Optional.empty();
    }
  }

  /** A role as given in a request or in etcd's store. */
  public static final class GivenRole {
    private static final Permissions NONE = new Permissions(true, Names.NULL, Names.NULL);

    public Bytes name = Bytes.EMPTY;
    public Permissions permissions = NONE;
    public Permissions grant = Permissions.ABSENT;
    public Permissions revoke = Permissions.ABSENT;

    /** Parses a role. Returns empty if the body is malformed. */
    public static Optional<GivenRole> read(Bytes body) {
      GivenRole role = new GivenRole();
      boolean valid =
          readObject(
              body,
              (field, value) -> {
                switch (field) {
                  case "role" -> role.name = text(value, role.name);
                  case "permissions" ->
                      role.permissions = value.isNull() ? role.permissions : permissions(value);
                  case "grant" ->
                      role.grant = value.isNull() ? Permissions.ABSENT : permissions(value);
                  case "revoke" ->
                      role.revoke = value.isNull() ? Permissions.ABSENT : permissions(value);
                  default -> {}
                }
              });
      return valid ? Optional.of(role) : Optional.empty();
    }

    private static Permissions permissions(JsonNode json) {
      Permissions[] read = {NONE};
      eachField(
          json,
          (field, value) -> {
            if (field.equals("kv") && !value.isNull()) {
              read[0] = patterns(value);
            }
          });
      return read[0];
    }

    private static Permissions patterns(JsonNode json) {
      Names[] lists = {Names.NULL, Names.NULL};
      eachField(
          json,
          (field, value) -> {
            switch (field) {
              case "read" -> lists[0] = names(value);
              case "write" -> lists[1] = names(value);
              default -> {}
            }
          });
      return new Permissions(true, lists[0], lists[1]);
    }
  }

  private static boolean readObject(Bytes body, BiConsumer<String, JsonNode> fields) {
    try {
      JsonNode json = JSON.readTree(body.utf8());
      if (!json.isNull()) {
        eachField(json, fields);
      }
      return true;
    } catch (JacksonException | Malformed invalid) {
      return false;
    }
  }

  /**
   * @param fields receives each field's name, in lower case, and its value
   */
  private static void eachField(JsonNode json, BiConsumer<String, JsonNode> fields) {
    if (!json.isObject()) {
      throw new Malformed();
    }
    json.properties()
        .forEach(field ->
            fields.accept(
                field.getKey().toUpperCase(Locale.ROOT).toLowerCase(Locale.ROOT),
                field.getValue()));
  }

  private static Bytes text(JsonNode json, Bytes before) {
    if (json.isNull()) {
      return before;
    }
    if (!json.isString()) {
      throw new Malformed();
    }
    return Bytes.utf8(json.stringValue());
  }

  private static Names names(JsonNode json) {
    if (json.isNull()) {
      return Names.NULL;
    }
    if (!json.isArray()) {
      throw new Malformed();
    }
    List<Bytes> names = new ArrayList<>(json.size());
    json.forEach(name -> names.add(text(name, Bytes.EMPTY)));
    return Names.of(names);
  }
}
