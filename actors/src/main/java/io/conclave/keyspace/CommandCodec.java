package io.conclave.keyspace;

import io.conclave.auth.AccessRule.Caller;
import io.conclave.auth.AuthChange;
import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.base.LaterVersion;
import io.conclave.base.MalformedData;
import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.command.CommandVersion;
import io.conclave.keyspace.command.KeyOperation;
import io.conclave.keyspace.key.KeyPath;
import io.conclave.keyspace.key.Ttl;
import io.conclave.keyspace.lease.LeaseClock;
import io.conclave.keyspace.state.ClusterState;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Sizes;
import java.util.List;
import java.util.Optional;

/**
 * Encodes and decodes a {@link Command}. The member that received the request encodes it once. The
 * same bytes are used in the log, on the wire and in the journal, and are decoded when the entry is
 * applied.
 *
 * <p>The layout is version, kind, then the record's components in order. Booleans and the presence
 * of optional components share one byte of flags. Kinds and flags are never renumbered, only added.
 * Unreadable input throws {@link MalformedData}.
 *
 * <p><b>To add a kind or flag</b>, add a {@link CommandVersion}, raise {@link #VERSION} and write
 * that number in front of the commands that use it, and only those. Members publish which version
 * they can read, and propose a command only when all can read it ({@link #refusal}). So a rolling
 * upgrade never gives a member a command that it does not know. Everything that a released program
 * has written must stay readable and keep its meaning.
 */
public final class CommandCodec {
  /**
   * The latest command version that this program reads. It introduced the newest kind, flag or
   * rule.
   */
  public static final int VERSION = 15;

  /** The {@link #VERSION} of the previous release, 1.7.0; see {@link VersionPolicy}. */
  public static final int PREVIOUS_RELEASE_VERSION = 14;

  /**
   * The version in the outline of a snapshot file. It is part of that format, and never changes.
   */
  public static final int OUTLINE_VERSION = 10;

  private static final int SET = 1;
  private static final int CREATE = 2;
  private static final int CREATE_IN_ORDER = 3;
  private static final int UPDATE = 4;
  private static final int COMPARE_AND_SWAP = 5;
  private static final int DELETE = 6;
  private static final int COMPARE_AND_DELETE = 7;
  private static final int SYNC = 8;

  /** The first release's form of {@link #PUBLISH}, which has no command version. */
  private static final int FIRST_PUBLISH = 9;

  private static final int SET_CLUSTER_VERSION = 10;
  private static final int PUBLISH = 11;
  private static final int CHANGE_AUTH = 12;
  private static final int WITH_CALLER = 13;
  private static final int OPERATE = 14;
  private static final int GRANT = 15;
  private static final int REVOKE = 16;
  private static final int KEEP_ALIVE = 17;
  private static final int COMPACT = 18;
  private static final int EXPIRE_LEASES = 19;
  private static final int RAISE_VERSION = 20;
  private static final int AUTO_COMPACT = 21;
  private static final int DISCARD_HISTORY = 22;
  private static final int CHECK_STATE = 23;
  private static final int REPORT_STATE = 24;
  private static final int FETCH_STATE = 25;
  private static final int SET_QUOTA = 26;
  private static final int REVOKE_UNUSED = 27;
  private static final int SKIP_INDEXES = 28;
  private static final int SET_TOKEN_SECRET = 29;

  /** Flags of {@link #WITH_CALLER}. */
  private static final int SLASH = 1;

  private static final int CALLER_RECURSIVE = 1 << 1;
  private static final int USER = 1 << 2;
  private static final int OWNER = 1 << 3;
  private static final int CERTIFICATE = 1 << 4;

  /**
   * Number of trailing bytes of a password hash that a command stores: enough to distinguish it
   * from the same user's other hashes.
   */
  private static final int HASH_END_BYTES = 8;

  private static final int DIR = 1;
  private static final int REFRESH = 1 << 1;
  private static final int TTL = 1 << 2;
  private static final int PREV_VALUE = 1 << 3;
  private static final int RECURSIVE = 1 << 4;

  /** Upper bound of the bytes for version, kind, flags, two lengths and two numbers. */
  private static final int OVERHEAD_BYTES_MAX = 40;

  /** A longer command is not searched for a compaction, because reading it would copy its parts. */
  private static final int COMPACTION_BYTES_MAX = 1 << 10;

  private CommandCodec() {}

  public static Bytes encode(Command command) {
    return switch (command) {
      case Command.Set(KeyPath key, Bytes value, boolean dir, Ttl ttl, boolean refresh) ->
          beginNodeWrite(SET, flags(dir, refresh, ttl), key, value, ttl).finish();
      case Command.Create(KeyPath key, Bytes value, boolean dir, Ttl ttl) ->
          beginNodeWrite(CREATE, flags(dir, false, ttl), key, value, ttl).finish();
      case Command.CreateInOrder(KeyPath parent, Bytes value, boolean dir, Ttl ttl) ->
          beginNodeWrite(CREATE_IN_ORDER, flags(dir, false, ttl), parent, value, ttl).finish();
      case Command.Update(KeyPath key, Bytes value, boolean dir, Ttl ttl, boolean refresh) ->
          beginNodeWrite(UPDATE, flags(dir, refresh, ttl), key, value, ttl).finish();
      case Command.CompareAndSwap swap -> encodeSwap(swap);
      case Command.Delete(KeyPath key, boolean dir, boolean recursive) ->
          begin(CommandVersion.V2_KEYS, DELETE, key.bytes().length())
              .writeByte((dir ? DIR : 0) | (recursive ? RECURSIVE : 0))
              .writeBytes(key.bytes())
              .finish();
      case Command.CompareAndDelete(KeyPath key, Command.Condition condition) -> {
        BinaryWriter out =
            begin(
                    CommandVersion.V2_KEYS,
                    COMPARE_AND_DELETE,
                    key.bytes().length() + condition.prevValue().length())
                .writeByte(condition.hasPrevValue() ? PREV_VALUE : 0)
                .writeBytes(key.bytes());
        write(out, condition);
        yield out.finish();
      }
      case Command.Sync() -> begin(CommandVersion.V2_KEYS, SYNC, 0).finish();
      case Command.Publish(MemberId member, String name, List<String> clientUrls, int version) ->
          begin(CommandVersion.V2_KEYS, PUBLISH, name.length())
              .writeLong(member.value())
              .writeText(name)
              .writeTexts(clientUrls)
              .writeByte(version)
              .finish();
      case Command.SetClusterVersion(String version) ->
          begin(CommandVersion.V2_KEYS, SET_CLUSTER_VERSION, version.length())
              .writeText(version)
              .finish();
      case Command.ChangeAuth(AuthChange change) -> {
        BinaryWriter out = begin(AuthCodec.version(change), CHANGE_AUTH, 100);
        AuthCodec.write(out, change);
        yield out.finish();
      }
      case Command.WithCaller withCaller -> encodeWithCaller(withCaller);
      case Command.Operate(KeyOperation operation) -> write(operation).finish();
      case Command.Grant(long lease, long seconds) ->
          begin(CommandVersion.LEASE, GRANT, 0).writeLong(lease).writeVarint(seconds).finish();
      case Command.Revoke(long lease) ->
          begin(CommandVersion.LEASE, REVOKE, 0).writeLong(lease).finish();
      case Command.KeepAlive(List<Long> leases) ->
          encodeLeases(CommandVersion.LEASE, KEEP_ALIVE, leases);
      case Command.RevokeUnused(List<Long> leases) ->
          encodeLeases(CommandVersion.REVOKE_UNUSED, REVOKE_UNUSED, leases);
      case Command.RaiseVersion(int version) ->
          begin(version, RAISE_VERSION, 0).writeByte(version).finish();
      case Command.ExpireLeases(LeaseClock clock) -> {
        BinaryWriter out = begin(CommandVersion.LEASE_CLOCK, EXPIRE_LEASES, 0);
        StoredParts.write(out, clock);
        yield out.finish();
      }
      case Command.AutoCompact(long revision) ->
          begin(CommandVersion.VALUE_FILES, AUTO_COMPACT, 0).writeVarint(revision).finish();
      case Command.DiscardHistory(long index) ->
          begin(CommandVersion.VALUE_FILES, DISCARD_HISTORY, 0).writeVarint(index).finish();
      case Command.SkipIndexes(long distance) ->
          begin(CommandVersion.SKIP_INDEXES, SKIP_INDEXES, 0).writeVarint(distance).finish();
      case Command.SetQuota(Bytes prefix, long limitBytes) ->
          begin(CommandVersion.PREFIX_QUOTA, SET_QUOTA, prefix.length())
              .writeBytes(prefix)
              .writeVarint(limitBytes)
              .finish();
      case Command.SetTokenSecret(Bytes key) ->
          begin(CommandVersion.TOKEN_SECRET, SET_TOKEN_SECRET, key.length())
              .writeBytes(key)
              .finish();
      case Command.CheckState() -> begin(CommandVersion.AGREEMENT, CHECK_STATE, 0).finish();
      case Command.ReportState(MemberId member, long index, long hash) ->
          begin(CommandVersion.AGREEMENT, REPORT_STATE, 0)
              .writeLong(member.value())
              .writeVarint(index)
              .writeLong(hash)
              .finish();
      case Command.FetchState(MemberId member, long lastIndex) ->
          begin(CommandVersion.AGREEMENT, FETCH_STATE, 0)
              .writeLong(member.value())
              .writeVarint(lastIndex)
              .finish();
      case Command.Compact(long revision) ->
          begin(CommandVersion.LEASE, COMPACT, 0).writeVarint(revision).finish();
    };
  }

  private static Bytes encodeLeases(CommandVersion version, int kind, List<Long> leases) {
    BinaryWriter out = begin(version, kind, Long.BYTES * leases.size());
    out.writeVarint(leases.size());
    leases.forEach(out::writeLong);
    return out.finish();
  }

  private static Bytes encodeWithCaller(Command.WithCaller withCaller) {
    List<Bytes> command =
        withCaller.command() instanceof Command.Operate(KeyOperation operation)
            ? write(operation).finishParts()
            : List.of(encode(withCaller.command()));
    int flags = (withCaller.slash() ? SLASH : 0) | (withCaller.recursive() ? CALLER_RECURSIVE : 0);
    boolean hasCertificate = !withCaller.certificate().isEmpty();
    flags |= hasCertificate ? CERTIFICATE : 0;
    CommandVersion introduced = hasCertificate ? CommandVersion.ORIGIN : CommandVersion.WITH_CALLER;
    int version = Math.max(introduced.number, command.getFirst().at(0));
    BinaryWriter out =
        begin(version, WITH_CALLER, 100 + BinaryWriter.copiedBytes(command.getFirst()));
    switch (withCaller.caller()) {
      case Caller.Guest() -> out.writeByte(flags);
      case Caller.Owner() -> out.writeByte(flags | OWNER);
      case Caller.Known(Bytes name, Bytes hash) ->
          out.writeByte(flags | USER)
              .writeBytes(name)
              .writeBytes(hash.slice(Math.max(0, hash.length() - HASH_END_BYTES), hash.length()));
      case Caller.InvalidCredentials() ->
          throw new IllegalArgumentException("a caller with invalid credentials can't be encoded");
    }
    if (hasCertificate) {
      out.writeBytes(withCaller.certificate());
    }
    return out.writePayload(command).finish();
  }

  private static BinaryWriter write(KeyOperation operation) {
    boolean leases = operation.attachesLease();
    BinaryWriter out = begin(leases ? CommandVersion.LEASE : CommandVersion.OPERATE, OPERATE, 100);
    OperationCodec.write(out, operation);
    return out;
  }

  private static Command readWithCaller(BinaryReader in) {
    int flags = readFlags(in, SLASH | CALLER_RECURSIVE | USER | OWNER | CERTIFICATE);
    Caller caller =
        has(flags, USER)
            ? new Caller.Known(in.readBytes(), in.readBytes())
            : has(flags, OWNER) ? new Caller.Owner() : new Caller.Guest();
    Bytes certificate = has(flags, CERTIFICATE) ? in.readBytes() : Bytes.EMPTY;
    if (in.readCount(1) != in.remaining()) {
      throw new MalformedData("unexpected bytes follow the command of a caller");
    }
    Command command = readToEnd(in);
    if (command instanceof Command.WithCaller) {
      throw new MalformedData("a command has more than one caller");
    }
    return new Command.WithCaller(
        caller, has(flags, SLASH), has(flags, CALLER_RECURSIVE), certificate, command);
  }

  public static Command decode(Bytes bytes) {
    return readToEnd(new BinaryReader(bytes));
  }

  private static Command readToEnd(BinaryReader in) {
    requireReadable(in.readByte());
    Command command = read(in.readByte(), in);
    in.requireEnd();
    return command;
  }

  /** Throws {@link LaterVersion} if this program cannot read commands of {@code version}. */
  static void requireReadable(int version) {
    if (version > VERSION) {
      throw new LaterVersion("commands", version, VERSION);
    }
  }

  /**
   * Returns the message for the client if an encoded command can't be proposed, because it is too
   * large or not all members can read it yet. Returns empty if it can be proposed.
   *
   * @param tree the newest applied tree
   */
  public static Optional<String> refusal(Bytes command, KeySpace tree) {
    if (command.length() > Sizes.COMMAND_MAX) { // no other member would accept it
      return Optional.of("the command is larger than %d bytes".formatted(Sizes.COMMAND_MAX));
    }
    int version = versionOf(command);
    return version <= tree.commandVersion()
        ? Optional.empty()
        : Optional.of(tree.unsupportedVersionMessage(version));
  }

  /** Whether a command is too new only because a quorum of founding members has yet to start. */
  public static boolean awaitsFounders(Bytes command, KeySpace tree) {
    return versionOf(command) > tree.commandVersion() && VersionPolicy.DEFAULT.isFounding(tree);
  }

  /**
   * Whether an encoded command frees memory that the other commands use up, so that it must be
   * accepted even under overload. Each member has at most one such command pending.
   */
  public static boolean isUrgent(Bytes command) {
    return command.length() > 1 && command.at(1) == AUTO_COMPACT;
  }

  /** Whether an encoded command may change the members' attributes or the command version. */
  public static boolean isAboutMembers(Bytes command) {
    int kind = command.length() > 1 ? command.at(1) : 0;
    return kind == FIRST_PUBLISH
        || kind == PUBLISH
        || kind == RAISE_VERSION
        || kind == SKIP_INDEXES;
  }

  /** Whether an encoded command is a {@link Command.OfAgreement}. */
  public static boolean isOfAgreement(Bytes command) {
    return command.length() > 1 && command.at(1) >= CHECK_STATE && command.at(1) <= FETCH_STATE;
  }

  /**
   * Whether an encoded command comes from a client, and may change keys, leases, users or quotas.
   */
  public static boolean isClientWrite(Bytes command) {
    int kind = command.length() > 1 ? command.at(1) : 0;
    if (kind == WITH_CALLER && command.length() < COMPACTION_BYTES_MAX) {
      return kindWithCaller(command) != COMPACT;
    }
    return (kind >= SET && kind <= COMPARE_AND_DELETE)
        || (kind >= CHANGE_AUTH && kind <= REVOKE)
        || kind == SET_QUOTA
        || kind == REVOKE_UNUSED;
  }

  /** Returns the kind of the command that a caller has sent, or 0 if that cannot be read. */
  private static int kindWithCaller(Bytes command) {
    try {
      var in = new BinaryReader(command);
      in.readByte(); // the version
      in.readByte(); // the kind
      int flags = in.readByte();
      int fields = (has(flags, USER) ? 2 : 0) + (has(flags, CERTIFICATE) ? 1 : 0);
      for (int field = 0; field < fields; field++) {
        in.skipBytes();
      }
      in.readCount(1);
      in.readByte(); // the version of the inner command
      return in.readByte();
    } catch (MalformedData ofLaterRelease) {
      return 0;
    }
  }

  private static int versionOf(Bytes command) {
    return Byte.toUnsignedInt(command.at(0));
  }

  private static Command read(int kind, BinaryReader in) {
    return switch (kind) {
      case SET -> {
        NodeFields file = NodeFields.read(in, DIR | REFRESH | TTL);
        yield new Command.Set(file.key, file.value, file.dir(), file.ttl, file.refresh());
      }
      case CREATE -> {
        NodeFields file = NodeFields.read(in, DIR | TTL);
        yield new Command.Create(file.key, file.value, file.dir(), file.ttl);
      }
      case CREATE_IN_ORDER -> {
        NodeFields file = NodeFields.read(in, DIR | TTL);
        yield new Command.CreateInOrder(file.key, file.value, file.dir(), file.ttl);
      }
      case UPDATE -> {
        NodeFields file = NodeFields.read(in, DIR | REFRESH | TTL);
        yield new Command.Update(file.key, file.value, file.dir(), file.ttl, file.refresh());
      }
      case COMPARE_AND_SWAP -> {
        NodeFields file = NodeFields.read(in, DIR | REFRESH | TTL | PREV_VALUE);
        yield new Command.CompareAndSwap(
            file.key,
            file.value,
            file.dir(),
            file.ttl,
            file.refresh(),
            readCondition(in, file.flags));
      }
      case DELETE -> {
        int flags = readFlags(in, DIR | RECURSIVE);
        yield new Command.Delete(readKey(in), has(flags, DIR), has(flags, RECURSIVE));
      }
      case COMPARE_AND_DELETE -> {
        int flags = readFlags(in, PREV_VALUE);
        yield new Command.CompareAndDelete(readKey(in), readCondition(in, flags));
      }
      case SYNC -> new Command.Sync();
      case FIRST_PUBLISH ->
          new Command.Publish(
              new MemberId(in.readLong()),
              in.readText(),
              in.readTexts(),
              ClusterState.FIRST_RELEASE);
      case PUBLISH ->
          new Command.Publish(
              new MemberId(in.readLong()), in.readText(), in.readTexts(), in.readByte());
      case SET_CLUSTER_VERSION -> new Command.SetClusterVersion(in.readText());
      case CHANGE_AUTH -> new Command.ChangeAuth(AuthCodec.readChange(in));
      case WITH_CALLER -> readWithCaller(in);
      case OPERATE -> new Command.Operate(OperationCodec.read(in));
      case GRANT -> new Command.Grant(in.readLong(), in.readNatural());
      case REVOKE -> new Command.Revoke(in.readLong());
      case REVOKE_UNUSED ->
          new Command.RevokeUnused(in.readList(Long.BYTES, BinaryReader::readLong));
      case KEEP_ALIVE -> new Command.KeepAlive(in.readList(Long.BYTES, BinaryReader::readLong));
      case RAISE_VERSION -> new Command.RaiseVersion(in.readByte());
      case EXPIRE_LEASES -> new Command.ExpireLeases(StoredParts.readLeaseClock(in));
      case AUTO_COMPACT -> new Command.AutoCompact(in.readNatural());
      case DISCARD_HISTORY -> new Command.DiscardHistory(in.readNatural());
      case SKIP_INDEXES -> new Command.SkipIndexes(in.readNatural());
      case SET_QUOTA -> new Command.SetQuota(in.readBytes(), in.readNatural());
      case SET_TOKEN_SECRET -> new Command.SetTokenSecret(in.readBytes());
      case CHECK_STATE -> new Command.CheckState();
      case REPORT_STATE ->
          new Command.ReportState(new MemberId(in.readLong()), in.readNatural(), in.readLong());
      case FETCH_STATE -> new Command.FetchState(new MemberId(in.readLong()), in.readNatural());
      case COMPACT -> new Command.Compact(in.readNatural());
      default -> throw new MalformedData("unknown kind of command " + kind);
    };
  }

  private static Bytes encodeSwap(Command.CompareAndSwap swap) {
    Command.Condition condition = swap.condition();
    int flags =
        flags(swap.dir(), swap.refresh(), swap.ttl()) | (condition.hasPrevValue() ? PREV_VALUE : 0);
    BinaryWriter out =
        beginNodeWrite(COMPARE_AND_SWAP, flags, swap.key(), swap.value(), swap.ttl());
    write(out, condition);
    return out.finish();
  }

  /**
   * @param version the command version that introduced this kind
   */
  private static BinaryWriter begin(CommandVersion version, int kind, int expectedBytes) {
    return begin(version.number, kind, expectedBytes);
  }

  private static BinaryWriter begin(int version, int kind, int expectedBytes) {
    return new BinaryWriter(OVERHEAD_BYTES_MAX + expectedBytes).writeByte(version).writeByte(kind);
  }

  private static BinaryWriter beginNodeWrite(
      int kind, int flags, KeyPath key, Bytes value, Ttl ttl) {
    BinaryWriter out =
        begin(CommandVersion.V2_KEYS, kind, key.bytes().length() + value.length())
            .writeByte(flags)
            .writeBytes(key.bytes())
            .writeBytes(value);
    return switch (ttl) {
      case Ttl.Permanent() -> out;
      case Ttl.Seconds(long unsigned) -> out.writeVarint(unsigned);
    };
  }

  private static int flags(boolean dir, boolean refresh, Ttl ttl) {
    return (dir ? DIR : 0) | (refresh ? REFRESH : 0) | (ttl instanceof Ttl.Seconds ? TTL : 0);
  }

  private static void write(BinaryWriter out, Command.Condition condition) {
    if (condition.hasPrevValue()) {
      out.writeBytes(condition.prevValue());
    }
    out.writeVarint(condition.prevIndex());
  }

  private static Command.Condition readCondition(BinaryReader in, int flags) {
    boolean hasPrevValue = has(flags, PREV_VALUE);
    Bytes prevValue = hasPrevValue ? in.readBytes() : Bytes.EMPTY;
    return new Command.Condition(hasPrevValue, prevValue, in.readVarint());
  }

  private static KeyPath readKey(BinaryReader in) {
    Bytes written = in.readBytes();
    KeyPath key = KeyPath.of(written);
    if (!key.bytes().equals(written)) {
      throw new MalformedData("a key is not a normalized path");
    }
    return key;
  }

  static int readFlags(BinaryReader in, int possible) {
    int flags = in.readByte();
    if ((flags & ~possible) != 0) {
      throw new MalformedData("unknown flags " + flags);
    }
    return flags;
  }

  private static boolean has(int flags, int flag) {
    return (flags & flag) != 0;
  }

  /** The leading fields that all v2 commands that write a node have in common. */
  private record NodeFields(int flags, KeyPath key, Bytes value, Ttl ttl) {
    private static NodeFields read(BinaryReader in, int possible) {
      int flags = readFlags(in, possible);
      KeyPath key = readKey(in);
      Bytes value = in.readPayload();
      return new NodeFields(
          flags, key, value, has(flags, TTL) ? new Ttl.Seconds(in.readVarint()) : Ttl.PERMANENT);
    }

    private boolean dir() {
      return has(flags, DIR);
    }

    private boolean refresh() {
      return has(flags, REFRESH);
    }
  }
}
