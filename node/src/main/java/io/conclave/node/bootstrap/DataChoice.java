package io.conclave.node.bootstrap;

import io.conclave.etcd.EtcdImport;
import io.conclave.etcd.v3.StoreDigest;
import io.conclave.metrics.Repair;
import io.conclave.metrics.Repairs;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.DataLayout;
import io.conclave.node.directory.Identity;
import io.conclave.node.directory.MoveNote;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.directory.RepairFile;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.persistence.backup.Backup;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.MemberIds;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * Decides whose data a cluster continues from when each member takes over its own directory of etcd
 * (ADR 16). Member ids are derived from the data, so only members with equal data vote for each
 * other. A member gives up its data, and joins another one with an empty log, if
 *
 * <ul>
 *   <li>the other's cluster has <i>formed</i>, which means that it has committed an entry; or
 *   <li>the other's etcd log is more up to date, and this member has not stored an entry yet.
 * </ul>
 *
 * <p>So the members of the first majority had etcd logs that were at most as up to date as that of
 * their data. This is the condition of a Raft election (§5.4.1): the data has every write that etcd
 * acknowledged.
 *
 * <p>Data that may be damaged is never followed ({@link StoreVote}). A member that sees such data
 * keeps running, because the others need its vote.
 */
public final class DataChoice {
  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** How long a member waits for the votes of all others before it follows one of them. */
  static final Duration PATIENCE = Duration.ofSeconds(10);

  /** Orders logs as Raft does. The token breaks ties in the same way on all members. */
  private static final Comparator<MoveNote> UP_TO_DATE =
      Comparator.<MoveNote>comparingLong(note -> note.position().term())
          .thenComparingLong(note -> note.position().index())
          .thenComparing(MoveNote::token);

  private final NodeSettings settings;
  private final MoveNote own;
  private final long clusterId;
  private final List<MemberUrl> ownUrls;

  /**
   * The response of another member.
   *
   * @param note empty if that member has not taken over a directory in place
   */
  record Peer(List<MemberUrl> urls, Optional<MoveNote> note, RemoteCluster cluster) {
    boolean knows(MemberId id) {
      return cluster.member(id).isPresent();
    }
  }

  /**
   * A member from whose data this one should continue.
   *
   * @param self this member's id in that member's cluster
   */
  public record Source(List<MemberUrl> urls, MoveNote note, RemoteCluster cluster, MemberId self) {
    /** A member's entries may be committed, unless this other cluster has formed. */
    boolean admits(boolean hasEntries) {
      return !hasEntries || cluster.hasFormed();
    }

    Bootstrap joining() {
      return new Bootstrap(self, cluster.clusterId(), Optional.empty(), cluster.peerUrls());
    }
  }

  DataChoice(NodeSettings settings, MoveNote own, long clusterId, List<MemberUrl> ownUrls) {
    this.settings = settings;
    this.own = own;
    this.clusterId = clusterId;
    this.ownUrls = ownUrls;
  }

  /**
   * Asks the other members of a running member. Blocks while they respond.
   *
   * @param hasEntries whether this member is known to have stored an entry
   * @param waited the time since this member began to ask
   * @param warnings receives the reason for each waiting member that can't form a cluster with this
   *     one
   * @throws StartRefused if a cluster has formed that this member cannot join
   */
  public static Optional<Source> find(
      NodeSettings settings,
      DataDirectory directory,
      boolean hasEntries,
      Duration waited,
      Consumer<String> warnings)
      throws IOException, StartRefused {
    PeerUrls known = PeerUrls.read(directory.member()).orElse(PeerUrls.NONE);
    MemberId self = directory.identity().orElseThrow().member();
    DataChoice dataChoice = of(settings, directory);
    List<List<MemberUrl>> others =
        known.byMember().keySet().stream().filter(id -> !id.equals(self)).map(known::of).toList();
    return dataChoice
        .choose(ask(others, settings), others.size(), waited, warnings)
        .filter(source -> source.admits(hasEntries));
  }

  /**
   * Replaces the data of a stopped member with an empty log in the cluster of {@code source}.
   *
   * @return the explanation for the log; empty if the member keeps its data, because it has stored
   *     an entry that may be committed
   */
  public static Optional<String> follow(
      Source source, NodeSettings settings, DataDirectory directory, RandomGenerator random)
      throws IOException, StartRefused {
    if (!source.cluster().hasFormed() && Backup.hasAdvanced(directory.journal())) {
      return Optional.empty();
    }
    DataChoice before = of(settings, directory);
    directory.abandon();
    before.own.following(source.note()).write(directory.member());
    source.joining().initialize(directory, random);
    before.countRepair(source);
    return Optional.of(before.explanation(source));
  }

  private static DataChoice of(NodeSettings settings, DataDirectory directory) throws IOException {
    Identity identity = directory.identity().orElseThrow();
    return new DataChoice(
        settings,
        MoveNote.read(directory.member())
            .orElseThrow(() -> new IOException("the note of the move is damaged")),
        identity.clusterId(),
        PeerUrls.read(directory.member()).orElse(PeerUrls.NONE).of(identity.member()));
  }

  /**
   * Decides before this member has written anything.
   *
   * @param others the number of other members, of which {@code peers} have responded
   * @throws StartRefused if etcd still runs, or a cluster has formed that this member cannot join
   */
  Optional<Source> atFirstStart(List<Peer> peers, int others) throws StartRefused {
    for (Peer peer : peers) {
      if (settings.forceNewCluster() && peer.cluster().clusterId() == clusterId) {
        throw StartRefused.because(
            "--force-new-cluster removes all other members, but the one at %s still runs: start"
                + " without the flag, or stop it first",
            MemberUrl.join(peer.urls()));
      }
      if (!settings.forceNewCluster() && peer.note().isEmpty() && !hasOwnData(peer)) {
        throw StartRefused.because(
            "the member at %s still answers, and has not taken over its own directory: %s",
            MemberUrl.join(peer.urls()),
            peer.cluster().hasFormed()
                ? "stop all members of etcd first. If it is a Conclave whose cluster serves your"
                    + " keys already, add this member to that cluster with another --data-dir"
                : "stop it. If it has lost etcd's data, start the other members first, and then"
                    + " replace it");
      }
      if (hasOwnData(peer)) {
        Joining.refuseStarted(peer.cluster().member(idWith(own)));
      }
    }
    return settings.forceNewCluster()
        ? Optional.empty()
        : choose(peers, others, Duration.ZERO, message -> {});
  }

  /** Returns the responses of those members that run. */
  static List<Peer> ask(List<List<MemberUrl>> others, NodeSettings settings) {
    var client = new RemoteCluster.Client(TIMEOUT, settings.peerTls(), ignored -> {});
    List<Peer> peers = new ArrayList<>();
    for (List<MemberUrl> urls : others) {
      client
          .text(urls, MoveNote.PATH)
          .map(MoveNote::decode)
          .flatMap(note -> client.members(urls).map(cluster -> new Peer(urls, note, cluster)))
          .ifPresent(peers::add);
    }
    return peers;
  }

  /**
   * Returns the member to follow, or empty if this one keeps its data.
   *
   * @param others the number of other members, of which {@code peers} have responded
   * @throws StartRefused if a cluster has formed that this member cannot join
   */
  Optional<Source> choose(List<Peer> peers, int others, Duration waited, Consumer<String> warnings)
      throws StartRefused {
    if (peers.stream().anyMatch(peer -> hasOwnData(peer) && peer.cluster().hasFormed())) {
      return Optional.empty();
    }
    StoreVote vote = vote(peers);
    List<Source> sources = new ArrayList<>();
    for (Peer peer : peers) {
      if (peer.note().isEmpty() || peer.cluster().members().isEmpty()) {
        continue; // a member without a membership is itself waiting for data
      }
      MoveNote note = peer.note().get();
      var source = new Source(peer.urls(), note, peer.cluster(), idWith(note));
      Optional<String> obstacle = obstacle(source);
      if (peer.cluster().hasFormed() && !note.token().equals(own.token())) {
        if (obstacle.isPresent()) {
          throw refusal(source, obstacle.get());
        }
        Joining.refuseStarted(peer.cluster().member(source.self()));
        return mayJoin(note, vote, warnings) ? Optional.of(source) : Optional.empty();
      }
      if (obstacle.isPresent()) {
        warnings.accept(
            "this member can't form a cluster with the one at %s, because %s"
                .formatted(MemberUrl.join(peer.urls()), obstacle.get()));
      } else if (mayFollow(note, vote, warnings)
          && (UP_TO_DATE.compare(note, own) > 0
              || contradicts(note) && peers.size() == others && isNewestOf(peers, note))) {
        sources.add(source);
      }
    }
    boolean expectsVotes =
        !own.stores().isEmpty() && peers.size() < others && waited.compareTo(PATIENCE) < 0;
    if (expectsVotes || hasMajority(peers, others)) {
      return Optional.empty();
    }
    return sources.stream()
        .max(Comparator.comparing(Source::note, UP_TO_DATE))
        .filter(best -> !best.note().token().equals(own.token()));
  }

  private StoreVote vote(List<Peer> peers) {
    List<StoreDigest> stores = new ArrayList<>(own.stores());
    peers.stream()
        .filter(peer -> peer.cluster().clusterId() == clusterId)
        .flatMap(peer -> peer.note().stream())
        .forEach(note -> stores.addAll(note.stores()));
    return new StoreVote(stores);
  }

  /** Whether a formed cluster with this note may replace this member's data. */
  private boolean mayJoin(MoveNote note, StoreVote vote, Consumer<String> warnings) {
    Optional<String> objection =
        dataOf(note)
            .filter(data -> !own.stores().isEmpty())
            .flatMap(data -> vote.objection(data, own.stores().getFirst()));
    objection.ifPresent(cause ->
        warnings.accept(
            "this member refuses to join the running cluster, because "
                + cause
                + ": start all other members, so that a majority decides. If they run already,"
                + " keep this directory, check the cluster's keys, and add the member again"
                + " with an empty --data-dir"));
    return objection.isEmpty();
  }

  private static boolean mayFollow(MoveNote note, StoreVote vote, Consumer<String> warnings) {
    Optional<String> objection = dataOf(note).flatMap(vote::objection);
    objection.ifPresent(cause ->
        warnings.accept(
            "this member refuses another member's data, because "
                + cause
                + ": start all other members, so that a majority decides. If no cluster forms"
                + " then, stop the damaged member. If no majority is left, stop all, and start"
                + " the one with the right data with --force-new-cluster"));
    return objection.isEmpty();
  }

  /** Whether this member's own store of etcd contradicts the data of {@code note}. */
  private boolean contradicts(MoveNote note) {
    return !own.stores().isEmpty()
        && dataOf(note).filter(own.stores().getFirst()::contradicts).isPresent();
  }

  /**
   * Whether {@code note} has a voter's log that no peer's log exceeds. Every quorum of etcd
   * included another member, so a damaged member may give up even a longer log for the best of all
   * others.
   */
  private static boolean isNewestOf(List<Peer> peers, MoveNote note) {
    return !note.position().equals(LogPosition.ORIGIN)
        && peers.stream()
            .allMatch(peer ->
                peer.note().filter(other -> UP_TO_DATE.compare(other, note) <= 0).isPresent());
  }

  private static Optional<StoreDigest> dataOf(MoveNote note) {
    return note.stores().reversed().stream().findFirst();
  }

  /** Whether enough voters have exactly this member's data to form the cluster by themselves. */
  private boolean hasMajority(List<Peer> peers, int others) {
    long voters =
        Stream.concat(
                Stream.of(own),
                peers.stream().filter(this::hasOwnData).flatMap(peer -> peer.note().stream()))
            .filter(note -> !note.position().equals(LogPosition.ORIGIN))
            .count();
    return voters > (others + 1) / 2;
  }

  /** Returns why this member cannot continue from the data of {@code source}. */
  private Optional<String> obstacle(Source source) {
    MoveNote note = source.note();
    if (source.cluster().clusterId() != clusterId) {
      return Optional.of("its directory is of another etcd cluster");
    }
    // Restored directories all have the same short log, which does not order their data.
    boolean isRestored =
        EtcdImport.isFreshRestore(note.position()) || EtcdImport.isFreshRestore(own.position());
    if (isRestored && !note.token().equals(own.token())) {
      return Optional.of(
          "the two directories were not restored from the same snapshot with the same"
              + " --bump-revision");
    }
    if (!note.options().equals(own.options())) {
      return Optional.of(
          "it was started with \"%s\", and this member with \"%s\""
              .formatted(note.options(), own.options()));
    }
    return source.cluster().member(source.self()).isEmpty()
        ? Optional.of("it has no member at " + MemberUrl.join(ownUrls))
        : Optional.empty();
  }

  private StartRefused refusal(Source source, String obstacle) {
    DataLayout layout = DataDirectory.layoutOf(settings);
    return StartRefused.because(
        "this member can't join the cluster that runs at %s, because %s: correct that%s, or add the"
            + " member to that cluster with an empty --data-dir",
        MemberUrl.join(source.urls()),
        obstacle,
        layout.isTakenOver() ? " and run " + layout.commandToRedo() : "");
  }

  private boolean hasOwnData(Peer peer) {
    return peer.cluster().clusterId() == clusterId && peer.knows(idWith(own));
  }

  private MemberId idWith(MoveNote note) {
    return MemberIds.ofFounder(ownUrls.stream().map(MemberUrl::toString).toList(), note.token());
  }

  /** Counts a repair if this member gives up damaged data, and not just an older log. */
  void countRepair(Source source) {
    if (contradicts(source.note())) {
      RepairFile.load(DataDirectory.layoutOf(settings).member(), new Repairs())
          .add(Repair.REPLACED_STATE, "the data of etcd was damaged");
    }
  }

  String explanation(Source source) {
    LogPosition theirs = source.note().position();

    return ("the cluster continues from the etcd data of the member at %s (log %d/%d), which"
                + " differs from this member's: this member joins it and receives that data")
            .formatted(MemberUrl.join(source.urls()), theirs.term(), theirs.index())
        + (contradicts(source.note())
            ? ". The majority shows that this member's etcd data is damaged: check its disk"
            : "");
  }
}
