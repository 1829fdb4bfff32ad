package io.conclave.testkit.faults;

import io.conclave.testkit.process.LaunchCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Makes the namespaces of a shell the router and the name server of some {@link Host}s, and injects
 * faults between them. No fault affects the packets of clients, which run on the router.
 */
final class Network {
  static final int FAR_MILLIS = 150;
  static final List<String> RESOLVERS = List.of("10.77.0.1", "10.77.0.2");

  /** Runs a command in namespaces that have no route out, and vanish with it. */
  static final List<String> ISOLATION = List.of("unshare", "--net", "--mount");

  private final Shell shell;
  private final List<Host> hosts = new ArrayList<>();

  /** Creates the hosts. The shell must have its own namespaces, as under {@link #ISOLATION}. */
  Network(Shell shell, int size, int farMillis) throws IOException, InterruptedException {
    this.shell = shell;
    requireIsolation();
    shell.run(
        """
        cc -O2 -o delay_line "$1"
        cd /proc/sys/net/ipv4
        echo 1 >ip_forward; echo 0 >conf/all/rp_filter; echo 0 >conf/default/rp_filter
        cd -
        ip link set lo up
        ip tuntap add far mode tun; ip link set far up txqueuelen 20000
        ip rule add fwmark 1 table 9; ip route add default dev far table 9
        for server in $2; do ip address add $server/32 dev lo; echo nameserver $server; done >resolv.conf
        printf 'passwd: files\\ngroup: files\\nhosts: files dns\\n' >nsswitch.conf
        touch hosts
        for file in resolv.conf nsswitch.conf hosts; do mount --bind $file /etc/$file; done
        """,
        LaunchCommand.projectRoot().resolve("testkit/src/main/native/delay_line.c").toString(),
        String.join(" ", RESOLVERS));
    for (int number = 1; number <= size; number++) {
      add(new Host(number, shell.directory().resolve("host" + number)));
    }
    heal();
    shell.start(
        """
        dnsmasq -d -C /dev/null --no-resolv --no-hosts --local=/#/ --addn-hosts="$PWD/names" >dnsmasq.log 2>&1 &
        ./delay_line far "$1" || :
        kill $!
        """,
        Integer.toString(farMillis * 1000 / 2));
  }

  /** Prepares a JVM in its own namespaces, whose main class gets the directory as its argument. */
  static ProcessBuilder isolated(Class<?> main, Path directory) {
    List<String> command = new ArrayList<>(ISOLATION);
    command.addAll(
        List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Xmx256m",
            "-Dconclave.ignore-etcd-variables=true",
            "-classpath",
            System.getProperty("surefire.test.class.path", System.getProperty("java.class.path")),
            main.getName(),
            directory.toString()));
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder
        .environment()
        .remove("JAVA_OPTS"); // A launcher must not inherit the heap of this client.
    return builder;
  }

  private void requireIsolation() throws IOException, InterruptedException {
    Path parent = Path.of("/proc/" + ProcessHandle.current().parent().orElseThrow().pid());
    for (String kind : List.of("ns/net", "ns/mnt")) {
      String own = shell.run("readlink /proc/self/$1", kind).strip();
      if (Files.readSymbolicLink(parent.resolve(kind)).toString().equals(own)) {
        throw new IOException(
            "this process would change the machine's network: start it under " + ISOLATION);
      }
    }
  }

  /** The link sends single packets, because a rule would take a burst for one large packet. */
  private void add(Host host) throws IOException, InterruptedException {
    hosts.add(host);
    shell.run(
        """
        touch "$1"; unshare --net="$1" true
        ip link add $2 up type veth peer eth0 netns "$1"
        ip address add $3/24 dev $2
        nsenter --net="$1" sh -ec "ip link set lo up; ip link set eth0 up gso_max_segs 1
          ip address add $4/24 dev eth0; ip address add $5/24 dev eth0
          ip route add 10.77.0.0/16 via $3"
        echo $4 $6 >>names
        """,
        host.namespace().toString(),
        host.name(),
        host.routerAddress(),
        host.address(),
        host.spareAddress(),
        host.domainName());
  }

  /** Gives a host its {@link Host#manualAddress}, at which the other hosts then reach it. */
  void addManualAddress(Host host) throws IOException, InterruptedException {
    shell.run(
        """
        ip route add $2 dev $3
        nsenter --net="$1" sh -ec "ip address add $2/32 dev eth0
          ip route add 10.0.0.0/24 via $4 src $2"
        """,
        host.namespace().toString(),
        host.manualAddress(),
        host.name(),
        host.routerAddress());
  }

  List<Host> hosts() {
    return List.copyOf(hosts);
  }

  /** Ends all faults. */
  void heal() throws IOException, InterruptedException {
    shell.run(
        """
        nft 'add table ip faults; flush table ip faults
          add chain ip faults links { type filter hook prerouting priority -150; }'
        echo 127.0.0.1 localhost "$(uname -n)" >hosts
        for link; do tc qdisc replace dev $link root pfifo; done
        """,
        hosts.stream().map(Host::name).toArray(String[]::new));
  }

  /** Gives the links the round trip that the constructor was given. */
  void delay(List<Host> some, List<Host> others) throws IOException, InterruptedException {
    bothWays(some, others, "meta mark set 1");
  }

  void lose(List<Host> some, List<Host> others, int percent)
      throws IOException, InterruptedException {
    bothWays(some, others, "numgen random mod 100 < " + percent + " drop");
  }

  void dropLargePackets(List<Host> some, List<Host> others)
      throws IOException, InterruptedException {
    bothWays(some, others, "meta length > 1400 drop");
  }

  void cut(List<Host> some, List<Host> others) throws IOException, InterruptedException {
    bothWays(some, others, "drop");
  }

  void cutOneWay(List<Host> from, List<Host> to) throws IOException, InterruptedException {
    oneWay(from, to, "drop");
  }

  /** Lets these hosts open connections to their peers, but accept none. */
  void closePeerPort(List<Host> some) throws IOException, InterruptedException {
    oneWay(hosts, some, "tcp dport " + Host.PEER_PORT + " drop");
  }

  /** Drops all further packets of the open connections, like a firewall that has restarted. */
  void forgetConnections() throws IOException, InterruptedException {
    for (Host host : hosts) {
      String ports =
          shell
              .run(
                  "nsenter --net=\"$1\" ss -Htn dport :$2 | awk '{ sub(/.*:/, \"\", $4); print $4"
                      + " }' | sort -u | paste -sd,",
                  host.namespace().toString(),
                  Integer.toString(Host.PEER_PORT))
              .strip();
      oneWay(List.of(host), hosts, "tcp sport { " + ports + " } drop");
      oneWay(hosts, List.of(host), "tcp dport { " + ports + " } drop");
    }
  }

  /** Limits the rate of all packets to a host, including those of clients. */
  void limit(Host host, int megabits) throws IOException, InterruptedException {
    shell.run(
        "tc qdisc replace dev $1 root tbf rate $2 burst 32k latency 100ms",
        host.name(),
        megabits + "mbit");
  }

  /** Closes the peer port at the host's address, and gives its name these addresses. */
  void move(Host host, String... addresses) throws IOException, InterruptedException {
    for (String address : addresses) {
      shell.run("echo $1 $2 >>hosts", address, host.domainName());
    }
    addRules(List.of("ip daddr " + host.address() + " tcp dport " + Host.PEER_PORT + " drop"));
  }

  void silence(List<String> resolvers) throws IOException, InterruptedException {
    addRules(
        resolvers.stream().map(address -> "ip daddr " + address + " udp dport 53 drop").toList());
  }

  private void bothWays(List<Host> some, List<Host> others, String action)
      throws IOException, InterruptedException {
    oneWay(some, others, action);
    oneWay(others.stream().filter(host -> !some.contains(host)).toList(), some, action);
  }

  private void oneWay(List<Host> from, List<Host> to, String action)
      throws IOException, InterruptedException {
    List<String> rules = new ArrayList<>();
    for (Host source : from) {
      for (Host target : to) {
        rules.add(
            "iifname %s ip daddr { %s, %s } %s"
                .formatted(source.name(), target.address(), target.spareAddress(), action));
      }
    }
    addRules(rules);
  }

  private void addRules(List<String> rules) throws IOException, InterruptedException {
    shell.run(
        "for rule; do echo add rule ip faults links \"$rule\"; done | nft -f -",
        rules.toArray(String[]::new));
  }
}
