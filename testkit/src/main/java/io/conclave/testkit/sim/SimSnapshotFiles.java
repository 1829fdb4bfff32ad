package io.conclave.testkit.sim;

import io.conclave.base.BinaryReader;
import io.conclave.base.BinaryWriter;
import io.conclave.base.Bytes;
import io.conclave.keyspace.TreeCodec;
import io.conclave.keyspace.ValueStore;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.member.peer.BacklogStore;
import io.conclave.member.peer.PeerMessage.SnapshotOffer;
import io.conclave.member.peer.SnapshotFiles;
import io.conclave.persistence.snapshot.SnapshotOwner;
import io.conclave.raft.codec.EntryCodec;
import io.conclave.raft.core.JournalDamage;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.SnapshotMeta;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.random.RandomGenerator;
import java.util.zip.CRC32C;

/**
 * The simulated snapshot files of a data directory, including one that is being fetched from
 * another member. A file has a part that is sent to peers, and a part that is local to its owner.
 */
final class SimSnapshotFiles implements SnapshotFiles {
  /**
   * A complete snapshot file.
   *
   * @param part the part that is sent to peers: metadata and tree. In a run with value files it is
   *     a {@link SimValueSnapshot}, whose handles are replaced before it is sent
   */
  record File(SnapshotMeta meta, Bytes part, SnapshotOwner owner, boolean damaged) {}

  private static final Comparator<File> BY_INDEX =
      Comparator.comparingLong(file -> file.meta().position().index());

  /** A snapshot that is being fetched. Once complete and synced, it survives crashes. */
  private static final class Arriving {
    private final SnapshotOffer offer;
    private Bytes bytes = Bytes.EMPTY;
    private boolean synced;

    private Arriving(SnapshotOffer offer) {
      this.offer = offer;
    }
  }

  private final int kept;
  private final BacklogStore backlog = new SimBacklog();

  private final Tally tally;

  /** The complete files, oldest first. */
  private final List<File> files = new ArrayList<>();

  /** The files that were verified in this boot. Only these allow older ones to be deleted. */
  private final List<File> verified = new ArrayList<>();

  private Optional<Arriving> arriving = Optional.empty();
  private Optional<SimValues> values = Optional.empty();

  /**
   * The tree of a snapshot that was fetched and verified in this boot, but is not installed yet.
   */
  private Optional<KeySpace> arrived = Optional.empty();

  /**
   * @param kept number of verified files to keep, at least 2
   */
  SimSnapshotFiles(int kept, Tally tally) {
    this.kept = kept;
    this.tally = tally;
  }

  SimSnapshotFiles copy() {
    SimSnapshotFiles copy = new SimSnapshotFiles(kept, tally);
    copy.files.addAll(files);
    copy.arriving = arriving.filter(file -> file.synced);
    return copy;
  }

  /** Sets the value files of the process that is starting. */
  void use(Optional<SimValues> ofProcess) {
    values = ofProcess;
  }

  ValueStore valueStore() {
    return values.<ValueStore>map(present -> present.log).orElse(ValueStore.IN_HEAP);
  }

  /** Builds the tree from which the member starts. */
  KeySpace treeOf(File file) {
    return values.isPresent() ? values.get().recover(file) : decode(file.part());
  }

  /** Returns the bytes that a peer receives; empty if the file's values may be gone. */
  private Optional<Bytes> sentPart(File file) {
    if (values.isEmpty()) {
      return Optional.of(file.part());
    }
    return file.damaged() ? Optional.empty() : Optional.of(values.get().export(file.part()));
  }

  /** Returns the size of all files. */
  long bytes() {
    return files.stream().mapToLong(file -> file.part().length()).sum()
        + arriving.map(file -> file.bytes.length()).orElse(0);
  }

  List<File> validNewestFirst() {
    return files.reversed().stream().filter(file -> !file.damaged()).toList();
  }

  void delete(File file) {
    files.remove(file);
    verified.remove(file);
  }

  static Bytes encode(SnapshotMeta meta, KeySpace tree) {
    BinaryWriter out = new BinaryWriter(256);
    out.writeBytes(EntryCodec.encode(meta));
    List<Bytes> chunks = new ArrayList<>();
    TreeCodec.write(tree, chunks::add);
    out.writeVarint(chunks.size());
    chunks.forEach(out::writeBytes);
    return out.finish();
  }

  private static KeySpace decode(Bytes part) {
    BinaryReader in = new BinaryReader(part);
    EntryCodec.decodeSnapshotMeta(in.readBytes());
    var reader = new TreeCodec.Reader();
    for (long chunks = in.readVarint(); chunks > 0; chunks--) {
      reader.accept(in.readBytes());
    }
    in.requireEnd();
    return reader.finish();
  }

  private static int crc(Bytes bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.asBuffer());
    return (int) crc.getValue();
  }

  /** Resets the in-memory state at a start: the verified files and the uninstalled tree. */
  void begin() {
    verified.clear();
    arrived = Optional.empty();
  }

  void crash(RandomGenerator random) {
    arriving
        .filter(file -> !file.synced)
        .ifPresent(a -> a.bytes = a.bytes.slice(0, (int) random.nextLong(a.bytes.length() + 1L)));
  }

  /**
   * Returns the newest undamaged file.
   *
   * @throws JournalDamage if a newer, damaged file was installed from another member
   */
  Optional<File> load() {
    for (File file : files.reversed()) {
      if (!file.damaged()) {
        verified.add(file);
        return Optional.of(file);
      }
      if (file.owner().installed()) {
        throw new JournalDamage("snapshot %s was installed and is damaged", file.meta().position());
      }
      tally.count(CountedEvent.RECOVERED_OLDER_SNAPSHOT);
    }
    return Optional.empty();
  }

  void save(SnapshotMeta meta, Bytes part, SnapshotOwner owner) {
    File file = new File(meta, part, owner, false);
    if (files.stream()
        .anyMatch(other -> other.owner().installed() && BY_INDEX.compare(other, file) > 0)) {
      return; // no recovery reads it, and its value files may be gone
    }
    files.add(file);
    verified.add(file);
    files.sort(BY_INDEX); // a fetched snapshot may be newer
    verified.sort(BY_INDEX);
    if (verified.size() >= kept) {
      long oldestKept = verified.get(verified.size() - kept).meta().position().index();
      files.removeIf(old -> old.meta().position().index() < oldestKept);
      verified.removeIf(old -> old.meta().position().index() < oldestKept);
    }
  }

  /** Marks the newest file as damaged. Returns false if recovery would have no fallback. */
  boolean damageNewest() {
    if (files.size() < 2 || files.getLast().owner().installed() || files.getLast().damaged()) {
      return false;
    }
    File newest = files.removeLast();
    files.add(new File(newest.meta(), newest.part(), newest.owner(), true));
    return true;
  }

  Optional<File> find(SnapshotMeta meta) {
    return files.stream().filter(file -> file.meta().equals(meta)).findFirst();
  }

  @Override
  public BacklogStore backlog() {
    return backlog;
  }

  @Override
  public Optional<SnapshotOffer> offer(SnapshotMeta saved) {
    return files.stream()
        .filter(file -> file.meta().equals(saved))
        .flatMap(file -> sentPart(file).stream())
        .findFirst()
        .map(part -> new SnapshotOffer(saved, part.length(), crc(part)));
  }

  Optional<File> newest() {
    return files.isEmpty() ? Optional.empty() : Optional.of(files.getLast());
  }

  @Override
  public Optional<Bytes> read(LogPosition snapshot, long offset, int length) {
    return files.reversed().stream()
        .filter(file -> file.meta().position().equals(snapshot))
        .findFirst()
        .flatMap(this::sentPart)
        .filter(part -> offset < part.length())
        .map(part -> part.slice((int) offset, (int) Math.min(part.length(), offset + length)));
  }

  @Override
  public boolean wants(SnapshotOffer offer) {
    long index = offer.meta().position().index();
    return arrived.isEmpty()
        && files.stream().allMatch(file -> file.meta().position().index() < index);
  }

  @Override
  public Incoming open(SnapshotOffer offer) {
    boolean goesOn = arriving.filter(a -> a.offer.equals(offer)).isPresent();
    if (goesOn && arriving.get().bytes.length() > 0) {
      tally.count(CountedEvent.SNAPSHOT_RESUMED);
    }
    Arriving file = goesOn ? arriving.get() : new Arriving(offer);
    arriving = Optional.of(file);
    return new Incoming() {
      @Override
      public long length() {
        return file.bytes.length();
      }

      @Override
      public void append(Bytes chunk) {
        file.bytes = file.bytes.concat(chunk);
      }

      @Override
      public boolean finish() {
        return finished(file);
      }

      @Override
      public void close() {}
    };
  }

  private boolean finished(Arriving file) {
    if (file.bytes.length() != file.offer.sizeBytes() || crc(file.bytes) != file.offer.crc32c()) {
      arriving = Optional.empty();
      return false;
    }
    file.synced = true;
    arrived =
        values.isPresent()
            ? values.get().receive(file.offer.meta(), file.bytes)
            : Optional.of(decode(file.bytes));
    return arrived.isPresent();
  }

  @Override
  public KeySpace receivedTree(SnapshotMeta meta) {
    SafetyChecker.check(arrived.isPresent(), "there is no tree of %s to install", meta.position());
    return arrived.get();
  }

  @Override
  public void discard(SnapshotMeta meta) {
    arrived = Optional.empty();
    arriving = arriving.filter(file -> !file.offer.meta().equals(meta));
  }

  /**
   * Makes the fetched snapshot one of this member's own, once the journal refers to it.
   *
   * @throws JournalDamage if that snapshot is missing
   */
  File adopt(SnapshotMeta meta, SnapshotOwner owner) {
    Arriving named =
        arriving
            .filter(file -> file.synced && file.offer.meta().equals(meta))
            .orElseThrow(() -> new JournalDamage("snapshot %s is missing", meta.position()));
    arriving = Optional.empty();
    save(meta, named.bytes, owner);
    values.ifPresent(present -> present.log.installed(meta.position().index()));
    values.ifPresent(present ->
        present.log.copiedInSnapshots(SimValueSnapshot.decode(named.bytes).containedBytes()));
    return find(meta).orElseThrow();
  }

  @Override
  public OptionalLong servedBytes(LogPosition snapshot) {
    return OptionalLong.empty();
  }
}
