package io.conclave.testkit;

import static java.util.stream.Collectors.toCollection;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks the dependency rules of docs/dev/architecture.md on the compiled classes. */
final class ModuleRulesTest {
  private static final String ROOT = "io.conclave.";
  private static final Set<String> JAVA_BASE =
      ModuleLayer.boot().findModule("java.base").orElseThrow().getPackages();

  /**
   * Packages of java.base that do I/O, start threads or read clocks. Atomics are allowed: versions
   * of an immutable value may share a tail, whichever thread extends them.
   */
  private static final List<String> IMPURE_PACKAGES =
      List.of("java.io", "java.net", "java.nio.file", "java.nio.channels", "java.time");

  private static final Set<String> IMPURE_CLASSES =
      Set.of("java.lang.Thread", "java.lang.ThreadLocal", "java.util.Timer", "java.util.Random");

  private static final Set<String> IMPURE_METHODS =
      Set.of(
          "java.lang.System.nanoTime",
          "java.lang.System.currentTimeMillis",
          "java.lang.System.getenv",
          "java.lang.System.getProperty",
          "java.lang.Math.random",
          "java.util.UUID.randomUUID");

  private static Map<String, List<ClassReferences>> modules;

  @BeforeAll
  static void readClasses() throws IOException {
    modules = new TreeMap<>();
    for (String module :
        List.of("actors", "persistence", "http-api", "node", "node/ctl", "testkit")) {
      modules.put(module, ClassReferences.below(Path.of("..", module, "target", "classes")));
      assertFalse(modules.get(module).isEmpty(), "no classes of module " + module);
    }
  }

  @Test
  void theRaftCoreKnowsOnlyJavaBase() {
    assertEquals(List.of(), impurities(ROOT + "base", Set.of()));
    assertEquals(List.of(), impurities(ROOT + "raft.core", Set.of(ROOT + "base")));
  }

  @Test
  void theKeySpaceTreeAndWhoMayChangeItKnowOnlyJavaBaseAndTheRaftCoreData() {
    // Each package may use those before it.
    Set<String> below = new TreeSet<>(Set.of(ROOT + "base", ROOT + "raft.core"));
    for (String name :
        List.of(
            "collection",
            "auth",
            "keyspace.key",
            "keyspace.lease",
            "keyspace.command",
            "keyspace.tree",
            "keyspace.history",
            "keyspace.state",
            "watch.range")) {
      assertEquals(List.of(), impurities(ROOT + name, below));
      below.add(ROOT + name);
    }
  }

  /** Nodes are changed in place during a batch, so only the key space may handle them. */
  @Test
  void theNodesOfTheTreeStayInsideTheKeySpace() {
    List<String> wrong = new ArrayList<>();
    for (List<ClassReferences> classes : modules.values()) {
      for (ClassReferences c : classes) {
        for (String used : c.classes()) {
          if (used.startsWith(ROOT + "keyspace.tree.")
              && !used.contains("StoredNode")
              && !c.packageName().startsWith(ROOT + "keyspace.")) {
            wrong.add(c.name() + " uses " + used);
          }
        }
      }
    }
    assertEquals(List.of(), wrong);
  }

  @Test
  void theNetworkLayerKnowsNoApiAndNoApiKnowsAnother() {
    List<String> wrong = new ArrayList<>();
    for (ClassReferences c : modules.get("http-api")) {
      for (String used : c.classes()) {
        String usedPackage = ClassReferences.packageOf(used);
        boolean belowApis = c.packageName().startsWith(ROOT + "net.");
        boolean otherVersion =
            c.packageName().startsWith(ROOT + "api.v") && !usedPackage.startsWith(c.packageName());
        if (belowApis && used.startsWith(ROOT + "api.")
            || otherVersion && used.startsWith(ROOT + "api.v")) {
          wrong.add(c.name() + " uses " + used);
        }
      }
    }
    assertEquals(List.of(), wrong);
  }

  @Test
  void everyPackageIsDescribed() {
    Set<String> undescribed = new TreeSet<>();
    modules.forEach((module, classes) -> {
      for (ClassReferences c : classes) {
        Path sources = Path.of("..", module, "src/main/java", c.packageName().replace('.', '/'));
        if (!Files.exists(sources.resolve("package-info.java"))) {
          undescribed.add(c.packageName());
        }
      }
    });
    assertEquals(Set.of(), undescribed);
  }

  /**
   * The simulator runs the member loop. Envelopes name actors as the types of their messages; those
   * references are ignored here.
   */
  @Test
  void theMemberLoopAndAllThatItNeedsIsWithoutActorsClocksAndFiles() {
    Map<String, ClassReferences> ours = new TreeMap<>();
    modules.get("actors").forEach(c -> ours.put(c.name(), c));
    Set<String> seen = new TreeSet<>();
    ours.keySet().stream().filter(n -> n.startsWith(ROOT + "member.loop.")).forEach(seen::add);
    assertFalse(seen.isEmpty(), "nothing in member.loop");
    List<String> wrong = new ArrayList<>();
    Deque<String> open = new ArrayDeque<>(seen);
    while (!open.isEmpty()) {
      ClassReferences next = ours.get(open.pop());
      wrong.addAll(impurities(next, Set.of("io.conclave")));
      for (String used : next.classes()) {
        boolean acceptsEnvelopes = next.name().equals(ROOT + "member.peer.PeerEnvelope");
        if (ours.containsKey(used) && !acceptsEnvelopes && seen.add(used)) {
          open.push(used);
        }
      }
    }
    assertEquals(List.of(), wrong);
  }

  @Test
  void whatCarriesRequestsForKeysOutKnowsNoVersionOfTheApi() {
    List<String> wrong = new ArrayList<>();
    for (ClassReferences c : modules.get("http-api")) {
      for (String used : c.classes()) {
        if (c.packageName().equals("io.conclave.api.keys")
            && (used.startsWith("io.conclave.api.v")
                || used.startsWith("org.apache.pekko.http."))) {
          wrong.add(c.name() + " uses " + used);
        }
      }
    }
    assertEquals(List.of(), wrong);
  }

  /** {@code Reads} checks the client's permission in each tree that it hands out. */
  @Test
  void v3ServicesGetTreesOnlyFromTheClassThatChecksPermissions() {
    String v3 = ROOT + "api.v3.";
    Map<String, Set<String>> allowedCallers =
        Map.of(
            ROOT + "api.keys.KeyGateway.newest", Set.of("Reads", "Writes"),
            ROOT + "api.keys.KeyGateway.linearizable", Set.of("Reads"),
            ROOT + "api.keys.KeyGateway.latest", Set.of("Reads"),
            ROOT + "keyspace.Published.get", Set.of("WatchCalls"),
            ROOT + "member.MemberAccess.read", Set.of());
    // These return no keys: only members, users, the revision, and for root a hash.
    Set<String> withoutKeys =
        Set.of("AuthCalls", "ClusterCalls", "MaintenanceCalls", "ReplyHeader", "V3Access");
    List<String> wrong = new ArrayList<>();
    for (ClassReferences c : modules.get("http-api")) {
      for (String called : c.name().startsWith(v3) ? c.methods() : Set.<String>of()) {
        String caller = c.name().substring(c.packageName().length() + 1).split("\\$")[0];
        if (!withoutKeys.contains(caller)
            && !allowedCallers.getOrDefault(called, Set.of(caller)).contains(caller)) {
          wrong.add(c.name() + " calls " + called);
        }
      }
    }
    assertEquals(List.of(), wrong);
  }

  /** The routes use Pekko HTTP's requests and responses, but not its server. */
  @Test
  void connectionsAreServedWithoutPekko() {
    List<String> wrong = new ArrayList<>();
    for (List<ClassReferences> classes : modules.values()) {
      for (ClassReferences c : classes) {
        boolean onTheWire = c.packageName().equals(ROOT + "net.wire");
        for (String used : c.classes()) {
          if (used.startsWith("org.apache.pekko.http.impl.")
              || onTheWire && used.startsWith("org.apache.pekko.")) {
            wrong.add(c.name() + " uses " + used);
          }
        }
      }
    }
    assertEquals(List.of(), wrong);
  }

  @Test
  void modulesDependInOneDirection() {
    List<String> wrong = new ArrayList<>();
    forbid("actors", List.of("persistence", "net", "api", "client", "node", "testkit"), wrong);
    forbid("persistence", List.of("net", "api", "client", "node", "testkit"), wrong);
    forbid("http-api", List.of("persistence", "node", "testkit"), wrong);
    forbid("node", List.of("ctl", "testkit"), wrong);
    assertEquals(List.of(), wrong);
  }

  /** A command that sends one request then finishes before an actor system would have started. */
  @Test
  void theClientAndTheCommandLineAndAllThatTheyNeedAreWithoutPekko() {
    Map<String, ClassReferences> ours = new TreeMap<>();
    modules.values().forEach(classes -> classes.forEach(c -> ours.put(c.name(), c)));
    Set<String> seen = new TreeSet<>();
    for (String root : List.of(ROOT + "client.", ROOT + "ctl.")) {
      int before = seen.size();
      ours.keySet().stream().filter(name -> name.startsWith(root)).forEach(seen::add);
      assertTrue(seen.size() > before, "nothing in " + root);
    }
    Deque<String> open = new ArrayDeque<>(seen);
    while (!open.isEmpty()) {
      ClassReferences next = ours.get(open.pop());
      for (String used : next.classes()) {
        boolean slow = used.startsWith("org.apache.pekko.") || used.startsWith("scala.");
        assertFalse(slow, next.name() + " uses " + used);
        if (ours.containsKey(used) && seen.add(used)) {
          open.push(used);
        }
      }
    }
  }

  /** Members and commands that do not use DNS discovery must not pay for loading the library. */
  @Test
  void onlyTheDnsClientUsesDnsjava() {
    Set<String> users = new TreeSet<>();
    for (List<ClassReferences> classes : modules.values()) {
      for (ClassReferences c : classes) {
        if (c.classes().stream().anyMatch(used -> used.startsWith("org.xbill."))) {
          users.add(c.name());
        }
      }
    }
    assertEquals(Set.of(ROOT + "client.DnsClient"), users);
  }

  @Test
  void packagesFormNoCycle() {
    Map<String, Set<String>> uses = new TreeMap<>();
    for (List<ClassReferences> classes : modules.values()) {
      for (ClassReferences c : classes) {
        uses.computeIfAbsent(c.packageName(), k -> new TreeSet<>())
            .addAll(
                c.classes().stream()
                    .map(ClassReferences::packageOf)
                    .filter(p -> p.startsWith(ROOT) && !p.equals(c.packageName()))
                    .collect(toCollection(TreeSet::new)));
      }
    }
    for (String start : uses.keySet()) {
      assertFalse(reaches(start, uses), "a cycle of packages goes through " + start);
    }
  }

  private static List<String> impurities(String packageName, Set<String> friends) {
    List<String> found = new ArrayList<>();
    int seen = 0;
    for (ClassReferences c : modules.get("actors")) {
      if (!c.packageName().equals(packageName)) {
        continue;
      }
      seen++;
      found.addAll(impurities(c, friends));
    }
    assertFalse(seen == 0, "nothing in " + packageName);
    return found;
  }

  /**
   * @param friends packages, or what the names of several begin with
   */
  private static List<String> impurities(ClassReferences c, Set<String> friends) {
    List<String> found = new ArrayList<>();
    for (String used : c.classes()) {
      String usedPackage = ClassReferences.packageOf(used);
      boolean own =
          usedPackage.equals(c.packageName()) || friends.stream().anyMatch(usedPackage::startsWith);
      if (!own && !usedPackage.equals("org.jspecify.annotations") && isImpure(used, usedPackage)) {
        found.add(c.name() + " uses " + used);
      }
    }
    for (String method : c.methods()) {
      if (IMPURE_METHODS.contains(method)) {
        found.add(c.name() + " calls " + method);
      }
    }
    return found;
  }

  private static boolean isImpure(String used, String usedPackage) {
    return !JAVA_BASE.contains(usedPackage)
        || IMPURE_PACKAGES.contains(usedPackage) && !used.equals("java.net.URI")
        || usedPackage.equals("java.util.concurrent")
        || usedPackage.equals("java.util.concurrent.locks")
        || IMPURE_CLASSES.contains(used);
  }

  private static void forbid(String module, List<String> areas, List<String> wrong) {
    for (ClassReferences c : modules.get(module)) {
      for (String used : c.classes()) {
        for (String area : areas) {
          if (used.startsWith(ROOT + area + ".")) {
            wrong.add(c.name() + " uses " + used);
          }
        }
      }
    }
  }

  private static boolean reaches(String start, Map<String, Set<String>> uses) {
    Deque<String> open = new ArrayDeque<>(uses.get(start));
    Set<String> seen = new TreeSet<>();
    while (!open.isEmpty()) {
      String next = open.pop();
      if (next.equals(start)) {
        return true;
      }
      if (seen.add(next)) {
        open.addAll(uses.getOrDefault(next, Set.of()));
      }
    }
    return false;
  }
}
