package io.conclave.testkit.faults;

import io.conclave.testkit.process.ProcessCluster;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;

/** A network namespace with one link to the router, which is the {@link Network}. */
record Host(int number, Path namespace) {
  static final int CLIENT_PORT = 2379;
  static final int PEER_PORT = 2380;
  static final int METRICS_PORT = 2381;

  /** Returns the name of its member, and of the router's end of its link. */
  String name() {
    return ProcessCluster.name(number - 1);
  }

  String domainName() {
    return name() + ".faults.test";
  }

  String address() {
    return "10.77." + number + ".2";
  }

  /** Returns another address of the host, which its name does not have at first. */
  String spareAddress() {
    return "10.77." + number + ".3";
  }

  /** Returns the address that the manual's examples give to the machine with this number. */
  String manualAddress() {
    return "10.0.0." + number;
  }

  String routerAddress() {
    return "10.77." + number + ".1";
  }

  URI url(int port) {
    return URI.create("http://" + address() + ":" + port);
  }

  /** Returns the words that run a command on this host. */
  List<String> runner() {
    return List.of("nsenter", "--net=" + namespace);
  }
}
