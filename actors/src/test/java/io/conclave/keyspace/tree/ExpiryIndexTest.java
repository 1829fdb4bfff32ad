package io.conclave.keyspace.tree;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.keyspace.command.Command;
import io.conclave.keyspace.state.ClusterState;
import io.conclave.keyspace.state.KeySpace;
import io.conclave.keyspace.state.KeySpaceBatch;
import io.conclave.keyspace.state.V2Store;
import io.conclave.raft.core.MemberId;
import io.conclave.raft.core.Membership;
import io.conclave.raft.core.Stamp;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.junit.jupiter.api.Test;

final class ExpiryIndexTest {
  private static final List<String> NAMES = List.of("a", "a-b", "b", "c", "long-name");

  private KeySpace tree = KeySpace.initial(1);

  private void apply(Command command, long clusterTime) {
    tree = tree.apply(command, new Stamp(clusterTime, 0)).after();
  }

  @Test
  void theEarliestDeadlineIsKnownWhateverIsSetReplacedAndRemoved() {
    RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(3);
    for (int i = 0; i < 5_000; i++) {
      StringBuilder path = new StringBuilder();
      for (int depth = random.nextInt(4); depth >= 0; depth--) {
        path.append('/').append(NAMES.get(random.nextInt(NAMES.size())));
      }
      long ttl = 1 + random.nextInt(1_000);
      apply(
          switch (random.nextInt(6)) {
            case 0 -> V2Store.deleteAll(path.toString());
            case 1 -> V2Store.mkdir(path.toString(), ttl);
            case 2 -> V2Store.set(path.toString(), "v");
            default -> V2Store.set(path.toString(), "v", ttl);
          },
          i);
      assertEquals(earliest(), tree.nextExpiry());
    }
  }

  private OptionalLong earliest() {
    List<StoredNode> nodes = new ArrayList<>();
    tree.storedNodes().forEachRemaining(nodes::add);
    return nodes.stream().filter(StoredNode::expires).mapToLong(StoredNode::deadline).min();
  }

  @Test
  void nodesOfOneDeadlineExpireByPathADirectoryBeforeWhatIsInIt() {
    apply(V2Store.mkdir("/a", 5), 0);
    for (String path : List.of("/c/y", "/b", "/a/x", "/c/x")) {
      apply(V2Store.set(path, "v", 5), 0);
    }
    assertEquals(List.of("/a", "/b", "/c/x", "/c/y"), expired());
  }

  /** Replaying the first release's log must produce the events that its watchers received. */
  @Test
  void whatAMemberOfTheFirstReleaseExpiredGoesByWholePath() {
    MemberId id = new MemberId(1);
    Membership.Member member = new Membership.Member(id, "a", List.of("http://a:2380"), false);
    KeySpaceBatch batch = tree.batch();
    batch.applyBootstrap(Membership.of(List.of(member)), Stamp.ZERO);
    tree = batch.seal();
    apply(new Command.Publish(id, "a", List.of(), ClusterState.FIRST_RELEASE), 0);
    List<String> paths = List.of("/a", "/a-b", "/b-c!", "/b-c/x", "/b/x", "/b0");
    for (String path : paths.reversed()) {
      apply(V2Store.set(path, "v", 5), 0);
    }
    assertEquals(List.of("/a", "/a-b", "/b-c!", "/b-c/x", "/b/x", "/b0"), expired());
    apply(new Command.Publish(id, "a", List.of(), 1), 0);
    assertEquals(List.of("/a", "/a-b", "/b/x", "/b-c/x", "/b-c!", "/b0"), expired());
  }

  private List<String> expired() {
    return tree.apply(new Command.Sync(), new Stamp(5_000, 0)).events().stream()
        .map(live -> live.event().key().toString())
        .toList();
  }

  @Test
  void aRemovedDirectoryTakesItsDeadlinesAlong() {
    for (int i = 0; i < 300; i++) {
      apply(V2Store.set("/gone/" + i % 7 + "/" + i, "v", 1 + i), 0);
    }
    apply(V2Store.set("/stays", "v", 400), 0);
    long bytes = tree.treeBytes();
    apply(V2Store.deleteAll("/gone"), 0);
    assertEquals(OptionalLong.of(400_000), tree.nextExpiry());
    assertTrue(tree.treeBytes() < bytes / 10, "of " + bytes + " stay " + tree.treeBytes());
  }
}
