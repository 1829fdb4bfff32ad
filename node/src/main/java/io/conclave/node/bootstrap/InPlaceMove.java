package io.conclave.node.bootstrap;

import io.conclave.etcd.EtcdData;
import io.conclave.etcd.EtcdDirectory;
import io.conclave.etcd.EtcdImport;
import io.conclave.keyspace.state.Jump;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.directory.DataDirectory;
import io.conclave.node.directory.DataLayout;
import io.conclave.node.directory.KeptEtcdFiles;
import io.conclave.node.directory.MoveNote;
import io.conclave.node.directory.PeerUrls;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.StartupLog;
import io.conclave.persistence.backup.Backup;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.MemberIds;
import io.conclave.raft.core.Membership;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;

/**
 * Prepares the first start on a data directory of etcd 3 (ADR 16). As in etcd, the directory
 * decides who the members are, because the {@code --initial-*} flags of a running cluster are often
 * out of date. {@link DataChoice} decides whose data the cluster continues from.
 */
final class InPlaceMove {
  private InPlaceMove() {}

  /** One member of the new cluster, before it has an id. */
  record Founder(List<MemberUrl> peerUrls, boolean learner, boolean isSelf) {
    private List<String> texts() {
      return peerUrls.stream().map(MemberUrl::toString).sorted().toList();
    }
  }

  /**
   * Reads etcd's files and asks the other members, before anything is written.
   *
   * @throws IOException if etcd's files cannot be read; the message is one sentence
   * @throws StartRefused if this member cannot be part of the cluster that replaces etcd
   */
  static Restoring begin(NodeSettings settings, Optional<String> loopbackObstacle, StartupLog log)
      throws IOException, StartRefused {
    DataLayout layout = DataDirectory.layoutOf(settings);
    if (layout.etcdLogFiles().isEmpty()) {
      throw StartRefused.because(
          "%s holds a database of etcd, but there is no log in %s: give etcd's --wal-dir (none if"
              + " the log is in member/wal), or start with another --data-dir and"
              + " --restore-from=%s. If etcd's snapshot restore was interrupted, repeat it with an"
              + " empty directory",
          layout.root(), layout.etcdLog(), layout.etcdDatabase());
    }
    EtcdDirectory etcd = EtcdDirectory.at(layout.root(), layout.walDirectory()).orElseThrow();
    var files = new AtomicReference<String>();
    EtcdImport imported =
        EtcdMove.afterStop(
            etcd,
            settings.forceNewCluster()
                ? Optional.empty()
                : Optional.of(new PeerCheck(settings, loopbackObstacle, log)),
            settings,
            log,
            () -> {
              files.set(layout.etcdFilesDigest());
              return EtcdImport.of(etcd, EtcdMove.options(settings, log));
            });
    EtcdData data = imported.data();
    List<Founder> known = members(data.members(), data.memberId(), data.position(), settings);
    List<Founder> founders = settings.forceNewCluster() ? alone(known, settings) : known;
    Founder self = founders.stream().filter(Founder::isSelf).findFirst().orElseThrow();
    MoveAddresses.check(founders, self, settings);
    Backup given = imported.continuing(data.clusterId());
    Jump jump = EtcdMove.jumpOf(given, Optional.of(etcd), settings);
    String options =
        (settings.importFlags().text()
                + (jump.equals(Jump.NONE) ? "" : " (" + Jump.describe(jump) + ")"))
            .strip();
    // A learner cannot be elected, so no cluster could begin from its data alone.
    LogPosition rank = self.learner() ? LogPosition.ORIGIN : data.position();
    List<List<MemberUrl>> others =
        known.stream().filter(one -> !one.isSelf()).map(Founder::peerUrls).toList();
    if (!settings.forceNewCluster()) { // The flags of an etcd often lack some of its peers.
      OldPeers.refuseAt(settings, others.stream().flatMap(List::stream).toList());
    }
    List<DataChoice.Peer> peers = DataChoice.ask(others, settings);
    Backup backup = EtcdMove.asForced(given, settings);
    String token = MoveNote.tokenOf(backup.mark(), text(founders), options);
    var note = new MoveNote(files.get(), token, rank, options, data.digest().stream().toList());
    Bootstrap own = bootstrap(founders, note.token(), data.clusterId());
    var dataChoice = new DataChoice(settings, note, own.clusterId(), self.peerUrls());
    Optional<DataChoice.Source> better = dataChoice.atFirstStart(peers, others.size());
    if (!EtcdImport.isFreshRestore(data.position())) {
      log.info(new KeptEtcdFiles(layout).description());
      log.warn(
          "Conclave has no file %s: a backup job that copies it must use etcdctl snapshot save"
              .formatted(layout.etcdDatabase()));
    }
    if (better.isPresent()) {
      log.warn(dataChoice.explanation(better.get()));
      dataChoice.countRepair(better.get());
      return new Restoring(
          layout.root(),
          Optional.empty(),
          better.get().joining(),
          Optional.of(note.following(better.get().note())),
          imported.origin(),
          jump);
    }
    EtcdMove.report(imported, settings, log);
    if (founders.size() > 1) {
      log.info("the cluster serves when a majority of these members has started: " + text(known));
    }
    return new Restoring(
        layout.root(),
        Optional.of(backup),
        own,
        Optional.of(note),
        imported.origin(),
        jump,
        settings.forceNewCluster()
            && jump.equals(Jump.NONE)
            && known.stream().anyMatch(one -> !one.isSelf() && !one.learner()));
  }

  /**
   * Returns the members of etcd's cluster. The flags count in two cases. A single member has the
   * peer URLs of its flags. And if {@code etcdctl snapshot restore} was run without the members,
   * those of {@code --initial-cluster} apply; otherwise each would found a cluster of its own.
   */
  static List<Founder> members(
      List<EtcdData.Member> stored, long self, LogPosition end, NodeSettings settings)
      throws StartRefused {
    if (stored.stream().noneMatch(member -> member.id() == self)) {
      throw StartRefused.because(
          "the etcd member of %s is not in its cluster, because it was removed or has never caught"
              + " up: add it to the new cluster with an empty --data-dir",
          settings.dataDirectory());
    }
    List<Founder> founders = new ArrayList<>();
    if (stored.size() == 1
        && EtcdImport.isFreshRestore(end)
        && settings.initialCluster().members().size() > 1
        && !settings.forceNewCluster()) {
      Bootstrap.verify(settings);
      settings
          .initialCluster()
          .members()
          .forEach(
              (name, urls) -> founders.add(new Founder(urls, false, name.equals(settings.name()))));
      return founders;
    }
    for (EtcdData.Member member : stored) {
      Optional<String> problem = MemberUrl.problemOf(member.peerUrls());
      if (problem.isPresent()) {
        throw StartRefused.because(
            "the peer URL of etcd's member %s can't be used (%s): start with another --data-dir"
                + " and --restore-from=%s",
            member.name(), problem.get(), settings.dataDirectory());
      }
      founders.add(
          new Founder(MemberUrl.parse(member.peerUrls()), member.learner(), member.id() == self));
    }
    return founders.size() == 1 ? alone(founders, settings) : founders;
  }

  private static List<Founder> alone(List<Founder> known, NodeSettings settings) {
    List<MemberUrl> urls =
        settings.advertisePeerUrlsGiven()
            ? settings.advertisePeerUrls()
            : known.stream().filter(Founder::isSelf).findFirst().orElseThrow().peerUrls();
    return List.of(new Founder(urls, false, true));
  }

  private static String text(List<Founder> founders) {
    return founders.stream()
        .map(one -> String.join(",", one.texts()) + (one.learner() ? " (learner)" : ""))
        .sorted()
        .collect(Collectors.joining(" "));
  }

  /** The founders have no names, which etcd's logs may lack; each publishes its own. */
  private static Bootstrap bootstrap(List<Founder> founders, String token, long clusterId) {
    List<Membership.Member> members = new ArrayList<>();
    var peerUrls = new TreeMap<MemberId, List<String>>();
    MemberId self = MemberId.NONE;
    for (Founder founder : founders) {
      MemberId id = MemberIds.ofFounder(founder.texts(), token);
      members.add(
          new Membership.Member(id, "", founder.texts(), founder.learner(), founder.learner()));
      peerUrls.put(id, founder.texts());
      self = founder.isSelf() ? id : self;
    }
    return new Bootstrap(
        self, clusterId, Optional.of(Membership.of(members)), new PeerUrls(peerUrls));
  }
}
