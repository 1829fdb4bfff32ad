package io.conclave.node.bootstrap;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.conclave.etcd.v3.StoreDigest;
import io.conclave.net.http.MemberUrl;
import io.conclave.node.bootstrap.DataChoice.Peer;
import io.conclave.node.directory.MoveNote;
import io.conclave.node.flags.CommandLine;
import io.conclave.node.flags.CommandLine.Request;
import io.conclave.node.flags.NodeSettings;
import io.conclave.node.flags.StartRefused;
import io.conclave.node.log.CapturedLog;
import io.conclave.raft.core.LogPosition;
import io.conclave.raft.core.MemberIds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class DataChoiceTest {
  private static final long CLUSTER = 7;
  private static final String OWN = "http://127.0.0.1:1";
  private static final String OTHER = "http://127.0.0.1:2";

  private final List<String> warnings = new ArrayList<>();
  private MoveNote own = note("own", 3, 100);
  private int others = 4;
  private Duration waited = DataChoice.PATIENCE;

  @Test
  void theMostUpToDateLogIsFollowed() throws Exception {
    assertEquals("none", choice(waiting(note("shorter", 3, 99)), waiting(note("older", 2, 500))));
    assertEquals("longer", choice(waiting(note("longer", 3, 101))));
    assertEquals("later", choice(waiting(note("longer", 3, 101)), waiting(note("later", 4, 90))));
  }

  @Test
  void onlyOneOfTwoEqualLogsIsFollowed() throws Exception {
    assertEquals("z", choice(waiting(note("z", 3, 100))));
    assertEquals("none", choice(waiting(note("a", 3, 100))));
  }

  @Test
  void aMemberStaysIfTheBestLogHasItsData() throws Exception {
    assertEquals("none", choice(waiting(note("own", 4, 102)), waiting(note("longer", 3, 101))));
  }

  @Test
  void aFormedClusterIsJoinedWhateverItsLog() throws Exception {
    assertEquals(
        "older", choice(waiting(note("later", 4, 90)), formed(note("older", 2, 5), OTHER)));
  }

  @Test
  void aFormedClusterIsNeverLeft() throws Exception {
    assertEquals("none", choice(waiting(note("later", 4, 90)), formed(own, OTHER)));
  }

  @Test
  void aMemberThatHasRunMayNotReturnWithAnEmptyLog() {
    assertRefused("already been bootstrapped", formed(note("later", 4, 90), OWN));
  }

  @Test
  void differentSnapshotsDoNotFormOneCluster() throws Exception {
    own = note("a", 1, 3);
    assertEquals("none", choice(waiting(note("z", 1, 3))));
    assertTrue(warnings.getFirst().contains("not restored from the same"), warnings::toString);
    assertRefused("not restored from the same snapshot", formed(note("z", 1, 3), OTHER));
  }

  @Test
  void dataThatWasImportedWithOtherFlagsIsNotFollowed() throws Exception {
    var bumped = new MoveNote("", "bumped", new LogPosition(4, 200), "--bump-revision", List.of());
    assertEquals("none", choice(waiting(bumped)));
    assertRefused("--bump-revision", formed(bumped, OTHER));
  }

  @Test
  void aClusterWithoutThisMemberIsNotJoined() {
    MoveNote alone = note("alone", 3, 100);
    var cluster = new RemoteCluster(CLUSTER, List.of(member(alone, OTHER, OTHER)));
    assertRefused("no member at " + OWN, new Peer(urls(OTHER), Optional.of(alone), cluster));
  }

  @Test
  void oneAgainstOneIsRefusedWithBothNames() throws Exception {
    own = stored("a", List.of(), 1, 2);
    MoveNote longer = stored("z", List.of(), 1, 9, 10);
    assertEquals("none", choice(waiting(longer)));
    assertEquals("none", choice(formed(longer, OTHER)));
    assertEquals(
        2, warnings.stream().filter(one -> one.contains("of z differs from that of a")).count());
    assertEquals("z", choice(formed(longer, OTHER), waiting(stored("y", List.of(), 1, 9))));
  }

  @Test
  void anOutvotedMemberGivesUpALongerLogOnlyIfItKnowsAllOthers() throws Exception {
    own = stored("a", List.of(), 9, 10, 11);
    Peer[] peers = {waiting(stored("y", List.of(), 1, 2)), waiting(stored("z", List.of(), 1))};
    assertEquals("none", choice(peers));
    others = 2;
    assertEquals("y", choice(peers));
  }

  @Test
  void aMemberThatEtcdAccusesNeedsAConfirmation() throws Exception {
    own = stored("a", List.of(), 1);
    Peer accused = waiting(stored("z", List.of((long) 'z'), 1, 2));
    assertEquals("none", choice(accused));
    assertTrue(warnings.getFirst().contains("CORRUPT"), warnings::toString);
    assertEquals("z", choice(accused, waiting(stored("y", List.of(), 1, 2))));
  }

  @Test
  void aMemberWaitsForTheVotesOfAllOthersAtFirst() throws Exception {
    own = stored("a", List.of(), 1);
    waited = Duration.ZERO;
    assertEquals("none", choice(waiting(stored("z", List.of(), 1, 2))));
    others = 1;
    assertEquals("z", choice(waiting(stored("z", List.of(), 1, 2))));
  }

  @Test
  void aMajorityWithEqualDataKeepsIt() throws Exception {
    others = 2;
    assertEquals("none", choice(waiting(own), waiting(note("z", 3, 100))));
  }

  @Test
  void aNoteSurvivesItsEncoding() {
    assertEquals(Optional.of(own), MoveNote.decode(own.encode()));
    own = stored("a\n b", List.of(-1L), 1, -2).following(stored("z", List.of(), 3));
    assertEquals(Optional.of(own), MoveNote.decode(own.encode()));
    assertEquals(Optional.empty(), MoveNote.decode("404 page not found"));
  }

  private void assertRefused(String cause, Peer peer) {
    String message = assertThrows(StartRefused.class, () -> choice(peer)).getMessage();
    assertTrue(message.contains(cause), message);
  }

  private String choice(Peer... peers) throws Exception {
    var log = new CapturedLog().log();
    var start = (Request.Start) CommandLine.read(List.of(), Map.of(), log);
    return new DataChoice(NodeSettings.from(start.values(), log), own, CLUSTER, urls(OWN))
        .choose(List.of(peers), others, waited, warnings::add)
        .map(source -> source.note().token())
        .orElse("none");
  }

  private static MoveNote note(String token, long term, long index) {
    return new MoveNote("files", token, new LogPosition(term, index), "", List.of());
  }

  /** Returns the note of a member that has these hashes from revision 1 on. */
  private static MoveNote stored(String name, List<Long> accused, long... hashes) {
    var keys = new TreeMap<Long, Long>();
    for (long hash : hashes) {
      keys.put(keys.size() + 1L, hash);
    }
    var end = new LogPosition(3, hashes.length);
    var store = new StoreDigest(name.charAt(0), name, end, hashes.length, 1, 0, 0, accused, keys);
    return new MoveNote("files", name, end, "", List.of(store));
  }

  private static Peer waiting(MoveNote note) {
    return formed(note, "");
  }

  /** Returns a peer in whose cluster the member at {@code published} has published itself. */
  private static Peer formed(MoveNote note, String published) {
    var members = List.of(member(note, OWN, published), member(note, OTHER, published));
    return new Peer(urls(OTHER), Optional.of(note), new RemoteCluster(CLUSTER, members));
  }

  private static RemoteCluster.Member member(MoveNote note, String url, String published) {
    List<String> clientUrls = url.equals(published) ? List.of("http://127.0.0.1:9") : List.of();
    return new RemoteCluster.Member(
        MemberIds.ofFounder(List.of(url), note.token()), "", List.of(url), clientUrls);
  }

  private static List<MemberUrl> urls(String url) {
    return MemberUrl.parse(List.of(url));
  }
}
