package io.conclave.testkit.packages;

import io.conclave.programs.Program;
import io.conclave.testkit.process.FreePorts;
import io.conclave.testkit.process.MemberProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Creates three claims as Bitnami's etcd chart leaves them, with the data of a real etcd. */
final class BitnamiVolumes {
  private BitnamiVolumes() {}

  /** The store has the key "greeting", and the users root:secret and app:word, who may read it. */
  static void create(ControlPlane api, Path home, String name) throws Exception {
    List<FreePorts> ports = List.of(FreePorts.take(), FreePorts.take(), FreePorts.take());
    List<String> cluster = new ArrayList<>();
    for (FreePorts own : ports) {
      cluster.add(name + "-" + cluster.size() + "=" + own.peerUrl());
    }
    // A closed port as its proxy keeps etcd from looking the pods' names up in the machine's DNS.
    String proxy = "HTTP_PROXY=" + FreePorts.take().clientUrl();
    List<MemberProcess> members = new ArrayList<>();
    for (FreePorts own : ports) {
      String pod = name + "-" + members.size();
      members.add(
          api.serve(
              pod,
              "env",
              "-i",
              proxy,
              Program.ETCD.command(),
              "--name=" + pod,
              "--data-dir=" + claim(api, home, pod).resolve("data"),
              "--listen-client-urls=" + own.clientUrl(),
              "--advertise-client-urls=" + own.clientUrl(),
              "--listen-peer-urls=" + own.peerUrl(),
              "--initial-advertise-peer-urls=" + own.peerUrl(),
              "--initial-cluster=" + String.join(",", cluster)));
    }
    FreePorts first = ports.getFirst();
    for (String command :
        List.of(
            "put greeting hello",
            "user add root:secret",
            "user add app:word",
            "role add reader",
            "role grant-permission reader read greeting",
            "user grant-role app reader",
            "auth enable")) {
      ctl(api, first, command);
    }
    // etcd cannot resolve the pods' names here, so it gets them last. Its open streams stay.
    for (String line : ctl(api, first, "member list").lines().toList()) {
      String[] fields = line.split(", ", -1);
      ctl(
          api,
          first,
          "--user=root:secret member update %s --peer-urls=http://%s.%s-headless.%s.svc.cluster.local:2380"
              .formatted(fields[0], fields[2], name, ControlPlane.NAMESPACE));
    }
    for (FreePorts own : ports) {
      ctl(api, own, "--user=root:secret put applied yes");
    }
    members.forEach(MemberProcess::close);
  }

  private static String ctl(ControlPlane api, FreePorts member, String command) throws Exception {
    return api.run(
        Program.ETCDCTL.path(),
        "--dial-timeout=60s --command-timeout=60s --endpoints="
            + member.clientUrl()
            + " "
            + command);
  }

  /** Creates a pod's claim, and returns the directory that {@link PodCommands} mounts for it. */
  private static Path claim(ControlPlane api, Path home, String pod) throws Exception {
    Files.writeString(
        home.resolve("claim.yaml"),
        """
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: data-%s}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 8Gi}}}
        """
            .formatted(pod));
    return home.resolve(api.kubectl("create -f claim.yaml -o jsonpath={.metadata.uid}"));
  }
}
