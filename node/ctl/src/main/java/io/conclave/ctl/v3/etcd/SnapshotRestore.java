package io.conclave.ctl.v3.etcd;

import io.conclave.ctl.process.Failure;
import io.conclave.ctl.v3.command.AdminCommand;
import io.conclave.ctl.v3.command.Exit;
import io.conclave.etcd.EtcdWriter;
import io.conclave.etcd.SourceFile;
import io.conclave.etcd.format.BoltFile;
import io.conclave.etcd.v3.SnapshotHash;
import io.conclave.keyspace.state.ClusterMember;
import io.conclave.keyspace.state.Jump;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.bootstrap.UrlAddresses;
import io.conclave.node.flags.InitialCluster;
import io.conclave.persistence.disk.DataFile;
import io.conclave.persistence.disk.UnfinishedMark;
import io.conclave.raft.core.MemberIds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code snapshot restore}. Like etcdctl, it writes a data directory in etcd's format, which a
 * member takes over at its first start.
 */
@Command(name = "restore", description = "write the data directory of one member of a new cluster")
public final class SnapshotRestore extends AdminCommand {
  private static final String DEFAULT_URL = "http://localhost:2380";

  @Parameters(paramLabel = "FILE", hideParamSyntax = true, description = "a snapshot or a backup")
  List<String> arguments = new ArrayList<>();

  @Option(names = "--name", paramLabel = "NAME", description = "name of this member (default)")
  String name = "default";

  @Option(names = "--data-dir", paramLabel = "DIR", description = "empty or missing (NAME.etcd)")
  String directory = "";

  @Option(names = "--wal-dir", paramLabel = "DIR", description = "the member's --wal-dir, if any")
  String logDirectory = "";

  @Option(
      names = "--initial-cluster",
      paramLabel = "NAME=URL,...",
      description = "all members of the new cluster (default=" + DEFAULT_URL + ")")
  String cluster = "default=" + DEFAULT_URL;

  @Option(
      names = "--initial-advertise-peer-urls",
      paramLabel = "URL,...",
      description = "peer URLs of this member (" + DEFAULT_URL + ")")
  String peerUrls = DEFAULT_URL;

  @Option(
      names = "--initial-cluster-token",
      paramLabel = "TOKEN",
      description = "distinguishes the new cluster from others (etcd-cluster)")
  String token = "etcd-cluster";

  @Option(
      names = "--skip-hash-check",
      description = "do not verify the SHA-256, which a copy of member/snap/db lacks")
  boolean skipHashCheck;

  @Option(
      names = "--bump-revision",
      paramLabel = "AMOUNT",
      description = "raise the revision by at least this, with --mark-compacted; 0 for no jump")
  long bump;

  @Option(
      names = "--mark-compacted",
      description = "compact to the raised revision, so that watchers read the keys again")
  boolean markCompacted;

  /** This tunes how etcdutl maps the file while it works, and does not change the result. */
  @Option(names = "--initial-memory-map-size", hidden = true)
  long memoryMapBytes;

  @Override
  public void run() throws Failure {
    Path file =
        SourceFile.locate(
            Path.of(only(arguments, "snapshot restore requires exactly one argument")));
    if (bump < 0 || markCompacted != (bump > 0)) {
      throw Exit.BAD_ARGUMENTS.because(
          "give both --mark-compacted and a --bump-revision above 0, or neither");
    }
    List<ClusterMember> members = members();
    ClusterMember self =
        members.stream().filter(member -> member.name().equals(name)).findFirst().orElseThrow();
    Path target = Path.of(directory.isEmpty() ? name + ".etcd" : directory);
    Optional<Path> log = Optional.of(logDirectory).filter(text -> !text.isEmpty()).map(Path::of);
    // An interrupted attempt may have left anything but the finished data.
    boolean isRepeated =
        Files.exists(DataFile.UNFINISHED.in(target))
            && !Files.isDirectory(DataFile.MEMBER.in(target));
    requireEmpty(
        "data-dir", target, entry -> isRepeated || entry.equals(DataFile.NEW_MEMBER.fileName));
    if (log.isPresent() && !log.get().equals(target)) {
      boolean hasLog = UnfinishedMark.hasRecordedLog(target, log.get());
      requireEmpty("wal-dir", log.get(), entry -> hasLog && entry.startsWith(EtcdWriter.LOG));
    }
    // A backup has checksums of its own, which are always verified when it is read.
    boolean needsHash = SnapshotGroup.kindOf(file, console()) == SourceFile.ETCD_DATABASE;
    try {
      UnfinishedMark mark = UnfinishedMark.put(target, log.orElse(target));
      try (mark) {
        if (needsHash && !skipHashCheck && !verifyHash(file)) {
          throw unlessDamaged(file, "snapshot missing hash but --skip-hash-check=false");
        }
        EtcdWriter.restore(file, jump(), self, members, target, log, console().err()::println);
      }
    } catch (IOException failed) {
      throw unlessDamaged(
          file, "could not write " + target + " (" + SnapshotGroup.reason(failed) + ")");
    }
    console()
        .err()
        .println(
            "Restored %s to %s. Start the member %s with this --data-dir."
                .formatted(file, target, name));
  }

  private Jump jump() {
    if (bump > 0) {
      return new Jump.By(bump);
    }
    return isGiven("--bump-revision") ? Jump.NONE : Jump.TO_CLOCK;
  }

  /** Returns false if the file has no hash. */
  private boolean verifyHash(Path file) throws Failure {
    try (BoltFile database = BoltFile.open(file)) {
      return SnapshotHash.verify(database, console().err()::println);
    } catch (IOException damaged) {
      throw Exit.ERROR.because(damaged.getMessage());
    }
  }

  /** Returns a failure. If the file's pages are damaged, it throws that finding instead. */
  private Failure unlessDamaged(Path file, String problem) throws Failure {
    SnapshotGroup.verify(file, false, console());
    return Exit.ERROR.because(problem);
  }

  /** Returns the members of {@code --initial-cluster}, which include this one. */
  private List<ClusterMember> members() throws Failure {
    Optional<String> problem =
        InitialCluster.problem(cluster).or(() -> MemberUrl.problemOfList(peerUrls));
    if (problem.isPresent()) {
      throw Exit.ERROR.because(problem.get());
    }
    InitialCluster initial = InitialCluster.parse(cluster);
    List<MemberUrl> own = initial.members().get(name);
    if (own == null) {
      throw Exit.ERROR.because(
          "couldn't find local name \"" + name + "\" in the initial cluster configuration");
    }
    if (initial.hasDuplicateUrl()) {
      throw Exit.ERROR.because("initial cluster " + initial + " has duplicate url");
    }
    if (!new UrlAddresses().areSame(own, MemberUrl.parseList(peerUrls))) {
      throw Exit.ERROR.because(
          "--initial-cluster has %s=%s, but --initial-advertise-peer-urls is %s: make them equal"
              .formatted(name, MemberUrl.join(own), peerUrls));
    }
    List<ClusterMember> members = new ArrayList<>();
    initial
        .members()
        .forEach((member, urls) -> {
          List<String> texts = urls.stream().map(MemberUrl::toString).toList();
          members.add(
              new ClusterMember(MemberIds.ofFounder(texts, token), member, texts, List.of()));
        });
    return members;
  }

  private static void requireEmpty(String flag, Path directory, Predicate<String> isLeftover)
      throws Failure {
    String[] entries = directory.toFile().list((parent, entry) -> !isLeftover.test(entry));
    if (!Files.notExists(directory) && (entries == null || entries.length > 0)) {
      throw Exit.ERROR.because(
          "%s \"%s\" not empty or could not be read".formatted(flag, directory));
    }
  }
}
