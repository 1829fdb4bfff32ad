package io.conclave.ctl.v3.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.conclave.net.grpc.Member;
import io.conclave.net.grpc.MemberAddResponse;
import io.conclave.net.grpc.PutResponse;
import io.conclave.net.grpc.ResponseHeader;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import org.junit.jupiter.api.Test;

final class PrinterTest {
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final Printer hex =
      new Printer(new PrintStream(out, true, UTF_8), Printer.Format.FIELDS, true, true);
  private final ResponseHeader header = new ResponseHeader().clusterId(255).raftTerm(17);

  @Test
  void jsonHasHexadecimalIdsOnlyForMembers() {
    assertEquals(
        "{'header':{'cluster_id':'ff','raft_term':17},'member':{'ID':'fffffffffffffffe'}}",
        hex.json(new MemberAddResponse().header(header).member(new Member().id(-2)))
            .replace('"', '\''));
    assertEquals(
        "{'header':{'cluster_id':255,'raft_term':17}}",
        hex.json(new PutResponse().header(header)).replace('"', '\''));
  }

  @Test
  void fieldsPadOnlyTheIdsOfLeases() {
    hex.idField("ID", 255);
    hex.leaseField("Lease", 255);
    assertEquals("\"ID\" : ff\n\"Lease\" : 00000000000000ff\n", out.toString(UTF_8));
  }
}
