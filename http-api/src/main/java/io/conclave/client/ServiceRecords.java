package io.conclave.client;

import io.conclave.net.http.MemberUrl;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Finds the URLs of a cluster in DNS SRV records, as etcd's DNS discovery does. */
public final class ServiceRecords {
  private ServiceRecords() {}

  /**
   * Returns the client or peer URLs of a cluster, those with TLS first. Priority and weight are
   * ignored.
   *
   * @param side {@code client} or {@code server}
   * @param name distinguishes several clusters in one domain; may be empty
   * @param domain the cluster's domain, which may be relative to the machine's search list
   * @return an empty list if the domain has no such service
   * @throws IOException if no name server returns the complete set of records
   */
  public static List<MemberUrl> urls(String side, String name, String domain) throws IOException {
    String service = "_etcd-" + side;
    String rest = (name.isEmpty() ? "" : "-" + name) + "._tcp." + domain;
    List<List<DnsClient.Target>> found =
        DnsClient.ofMachine().find(List.of(service + "-ssl" + rest, service + rest));
    List<MemberUrl> urls = new ArrayList<>();
    found.getFirst().forEach(target -> urls.add(url("https", target)));
    found.getLast().forEach(target -> urls.add(url("http", target)));
    return urls;
  }

  private static MemberUrl url(String scheme, DnsClient.Target target) {
    return new MemberUrl(scheme, target.host(), Integer.toString(target.port()));
  }
}
