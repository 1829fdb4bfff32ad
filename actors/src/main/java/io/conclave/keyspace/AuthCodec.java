package io.conclave.keyspace;

import io.conclave.auth.AuthChange;
import io.conclave.auth.AuthState;
import io.conclave.auth.Role;
import io.conclave.auth.Role.Names;
import io.conclave.auth.Role.Permissions;
import io.conclave.auth.User;
import io.conclave.auth.V3Marks;
import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.command.CommandVersion;
import java.util.Collection;
import java.util.List;

/**
 * Encodes and decodes users, roles and their changes, as part of commands and snapshots. Kinds are
 * never renumbered; adding one requires a new {@link CommandCodec} version.
 */
public final class AuthCodec {
  private static final int PUT_USER = 1;
  private static final int DELETE_USER = 2;
  private static final int PUT_ROLE = 3;
  private static final int DELETE_ROLE = 4;
  private static final int SWITCH = 5;
  private static final int SET_PASSWORD = 6;
  private static final int PERMIT = 7;
  private static final int DROP_ROLE = 8;
  private static final int ENABLE = 9;
  private static final int THROUGH_V3 = 10;

  /** Flags of a stored state. */
  private static final int ENABLED = 1;

  private static final int V3_USED = 1 << 1;
  private static final int GUEST_PRIVATE = 1 << 2;

  private AuthCodec() {}

  /** Returns the command version that introduced this kind of change. */
  static CommandVersion version(AuthChange change) {
    return switch (change) {
      case AuthChange.PutUser user -> CommandVersion.V2_AUTH;
      case AuthChange.DeleteUser user -> CommandVersion.V2_AUTH;
      case AuthChange.PutRole role -> CommandVersion.V2_AUTH;
      case AuthChange.DeleteRole role -> CommandVersion.V2_AUTH;
      case AuthChange.Switch on -> CommandVersion.V2_AUTH;
      case AuthChange.SetPassword password -> CommandVersion.LEASE;
      case AuthChange.Permit permit -> CommandVersion.LEASE;
      case AuthChange.DropRole role -> CommandVersion.LEASE;
      case AuthChange.Enable on -> CommandVersion.LEASE;
      case AuthChange.ThroughV3 marked -> CommandVersion.V3_MARKS;
    };
  }

  static void write(BinaryWriter out, AuthChange change) {
    switch (change) {
      case AuthChange.PutUser put -> {
        out.writeByte(PUT_USER).writeBytes(put.name()).writeBytes(put.passwordHash());
        write(out, put.roles());
        write(out, put.grant());
        write(out, put.revoke());
      }
      case AuthChange.DeleteUser(Bytes name) -> out.writeByte(DELETE_USER).writeBytes(name);
      case AuthChange.PutRole put -> {
        out.writeByte(PUT_ROLE).writeBytes(put.name());
        write(out, put.permissions());
        write(out, put.grant());
        write(out, put.revoke());
      }
      case AuthChange.DeleteRole(Bytes name) -> out.writeByte(DELETE_ROLE).writeBytes(name);
      case AuthChange.Switch(boolean on) -> out.writeByte(SWITCH).writeBoolean(on);
      case AuthChange.SetPassword(Bytes name, Bytes hash, boolean isNew) ->
          out.writeByte(SET_PASSWORD).writeBytes(name).writeBytes(hash).writeBoolean(isNew);
      case AuthChange.Permit(Bytes role, Bytes pattern, boolean read, boolean write) ->
          out.writeByte(PERMIT)
              .writeBytes(role)
              .writeBytes(pattern)
              .writeBoolean(read)
              .writeBoolean(write);
      case AuthChange.DropRole(Bytes name) -> out.writeByte(DROP_ROLE).writeBytes(name);
      case AuthChange.Enable() -> out.writeByte(ENABLE);
      case AuthChange.ThroughV3(AuthChange inner) -> write(out.writeByte(THROUGH_V3), inner);
    }
  }

  static AuthChange readChange(BinaryReader in) {
    int kind = in.readByte();
    return kind == THROUGH_V3
        ? new AuthChange.ThroughV3(readChange(in.readByte(), in))
        : readChange(kind, in);
  }

  private static AuthChange readChange(int kind, BinaryReader in) {
    return switch (kind) {
      case PUT_USER ->
          new AuthChange.PutUser(
              in.readBytes(), in.readBytes(), readNames(in), readList(in), readList(in));
      case DELETE_USER -> new AuthChange.DeleteUser(in.readBytes());
      case PUT_ROLE ->
          new AuthChange.PutRole(
              in.readBytes(), readPermissions(in), readPermissions(in), readPermissions(in));
      case DELETE_ROLE -> new AuthChange.DeleteRole(in.readBytes());
      case SWITCH -> new AuthChange.Switch(in.readBoolean());
      case SET_PASSWORD ->
          new AuthChange.SetPassword(in.readBytes(), in.readBytes(), in.readBoolean());
      case PERMIT ->
          new AuthChange.Permit(in.readBytes(), in.readBytes(), in.readBoolean(), in.readBoolean());
      case DROP_ROLE -> new AuthChange.DropRole(in.readBytes());
      case ENABLE -> new AuthChange.Enable();
      default -> throw new MalformedData("unknown change of users or roles " + kind);
    };
  }

  public static void write(BinaryWriter out, AuthState state) {
    V3Marks marks = state.marks();
    out.writeByte(
        (state.isEnabled() ? ENABLED : 0)
            | (marks.isUsed() ? V3_USED : 0)
            | (marks.isGuestPrivate() ? GUEST_PRIVATE : 0));
    if (marks.isUsed()) {
      write(out, marks.roles());
    }
    out.writeVarint(state.switches());
    out.writeVarint(state.users().size());
    for (User user : state.users()) {
      out.writeBytes(user.name()).writeBytes(user.passwordHash());
      write(out, user.roles());
    }
    out.writeVarint(state.rolesByName().size());
    for (Role role : state.rolesByName().values()) {
      out.writeBytes(role.name());
      write(out, role.permissions());
      write(out, role.grant());
      write(out, role.revoke());
    }
  }

  public static AuthState readState(BinaryReader in) {
    int flags = CommandCodec.readFlags(in, ENABLED | V3_USED | GUEST_PRIVATE);
    V3Marks marks =
        (flags & V3_USED) == 0
            ? V3Marks.NONE
            : new V3Marks(true, (flags & GUEST_PRIVATE) != 0, readList(in));
    long switches = in.readNatural();
    List<User> users =
        in.readList(1, from -> new User(from.readBytes(), from.readBytes(), readNames(from)));
    List<Role> roles =
        in.readList(
            1,
            from ->
                new Role(
                    from.readBytes(),
                    readPermissions(from),
                    readPermissions(from),
                    readPermissions(from)));
    return AuthState.of((flags & ENABLED) != 0, switches, users, roles).withMarks(marks);
  }

  private static void write(BinaryWriter out, Permissions permissions) {
    out.writeBoolean(permissions.given());
    if (permissions.given()) {
      write(out, permissions.read());
      write(out, permissions.write());
    }
  }

  private static Permissions readPermissions(BinaryReader in) {
    return in.readBoolean()
        ? new Permissions(true, readNames(in), readNames(in))
        : Permissions.ABSENT;
  }

  private static void write(BinaryWriter out, Names names) {
    out.writeBoolean(names.given());
    if (names.given()) {
      write(out, names.list());
    }
  }

  private static Names readNames(BinaryReader in) {
    return in.readBoolean() ? Names.of(readList(in)) : Names.NULL;
  }

  private static void write(BinaryWriter out, Collection<Bytes> list) {
    out.writeVarint(list.size());
    list.forEach(out::writeBytes);
  }

  private static List<Bytes> readList(BinaryReader in) {
    return in.readList(1, BinaryReader::readBytes);
  }
}
