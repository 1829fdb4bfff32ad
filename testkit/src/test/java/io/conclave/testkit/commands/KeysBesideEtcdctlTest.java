package io.conclave.testkit.commands;

import io.conclave.programs.Needs;
import io.conclave.programs.Program;
import java.io.IOException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the v3 commands for keys, leases and locks with those of etcdctl. */
@Tag("slow")
@Needs(Program.ETCDCTL)
class KeysBesideEtcdctlTest {
  private static SideBySide both;

  @BeforeAll
  static void startMembers() throws Exception {
    both = new SideBySide("--enable-v2=false", "--enable-grpc-gateway=false");
  }

  @AfterAll
  static void stopMembers() throws IOException {
    both.close();
  }

  @Test
  @Tag("gate")
  void putGetAndDel() throws Exception {
    both.assertSame(
        """
        put k/a 1
        put k/a 2 --prev-kv
        -w json put --prev-kv=true k/a 3
        put k/a --ignore-value --prev-kv -w fields
        put k/a x --ignore-value
        put k/none --ignore-value
        put k/b <<< two\\nlines\\0\\377\\303\\251\\302\\240"
        put k/c ''
        put k/c
        put -- k/d -1
        put k/e @file
        put get put
        put '' x
        put
        put k/a 1 --lease zz
        put k/a 1 --lease 1
        put k/f 1 -w table
        put k/f 1 -w yaml
        get k/a
        get k/none
        get k/none -w json
        get k/a k/c
        get k/ --prefix
        get k/ --prefix --hex
        get k/ --prefix -wjson --limit 2
        get k/ --prefix --write-out=fields
        get k/ --prefix --keys-only --order descend
        get k/ --prefix --print-value-only --sort-by=MODIFY --consistency s
        get k/d --from-key --limit=2
        get '' --prefix --keys-only
        get '' --from-key --limit 1
        get k/a --rev 99999
        get k/a --print-value-only -w json
        get k/a k/b --prefix
        get k/a --prefix --from-key
        get k/a --order up
        get k/a --sort-by size
        get k/a --consistency x
        get
        ETCDCTL_WRITE_OUT=json get k/a
        ETCDCTL_HEX=true get k/a
        del k/none
        del k/a --prev-kv -w json
        del k/b k/d --prev-kv -w fields
        del k/ --prefix --prev-kv
        del k/a k/b --prefix
        del
        """);
  }

  @Test
  void usageErrorsHaveTheSameStatus() throws Exception {
    both.assertSame(
        """
        get a --nosuch
        get a -x
        get a --limit
        get a --limit many
        nosuch
        get a --command-timeout 9s
        get a --cacert /no/such/file
        txn <<< mod("a")>"0"\\n\\n\\n\\n
        """,
        text -> "");
  }

  @Test
  void transactions() throws Exception {
    both.assertSame(
        """
        txn <<< \\nput t/a "one two\\\\n\\\\x00\\\\u00e9\\\\101"\\nput t/b "it \\\\"is\\\\""\\n\\n\\n
        txn -i <<< mod("t/a") > "0"\\nver("t/b") = "1"\\n\\nget t/ --prefix\\ndel t/x\\n\\nput t/c no\\n\\n
        txn <<< value("t/b") != "it \\\\"is\\\\""\\n\\n\\nput t/b 2 --prev-kv\\n\\n
        txn -w json <<< c("t/x") < "1"\\n\\nput t/c 1\\nget t/c\\ndel t/b --prev-kv\\n\\n\\n
        txn -w fields <<< val(`t/c`) = `1`\\n\\nput t/d 1\\nget t/a\\ndel t/c\\n\\n\\n
        txn --interactive=false <<< \\n\\n\\n
        txn <<< \\nput t/a 1\\nput t/a 2\\n\\n\\n
        txn <<< \\nput t/a 1\\n\\n
        txn <<< \\nput\\n\\n\\n
        txn <<< nonsense\\n\\n\\n\\n
        txn <<< size("a") = "1"\\n\\n\\n\\n
        txn <<< mod("a") = "x"\\n\\n\\n\\n
        txn argument
        """);
  }

  @Test
  @Tag("gate")
  void leases() throws Exception {
    both.assertSame(
        """
        lease list -w json
        lease grant 600
        put l/a 1 --lease $LEASE
        put l/a 2 --ignore-lease
        get l/a -w json
        lease list
        lease list -w json
        lease list -w fields
        lease timetolive $LEASE
        lease timetolive $LEASE --keys
        lease timetolive $LEASE --keys -w json
        lease timetolive $LEASE --keys -w fields
        lease keep-alive --once $LEASE
        lease keep-alive --once $LEASE -w json
        lease keep-alive --once $LEASE -w fields
        lease revoke $LEASE
        lease revoke $LEASE
        lease timetolive $LEASE
        lease timetolive $LEASE -w json
        lease keep-alive $LEASE
        lease keep-alive --once $LEASE
        lease grant 99999999999
        lease grant
        lease grant soon
        lease revoke zz
        lease timetolive
        lease keep-alive
        """,
        text -> text.replaceAll("(remaining\\(|\"ttl\":|\"TTL\" : )\\d+", "$1N"));
  }

  @Test
  @Tag("gate")
  void watchesAndCompaction() throws Exception {
    both.assertSame(
        """
        put w/a 1
        put w/a 2
        watch w/a --rev 1 --prev-kv -- false
        watch w/ --prefix --rev 1 -w json -- false
        ETCDCTL_WATCH_KEY=w/ ETCDCTL_WATCH_RANGE_END=w0 watch --rev 1 -w fields -- no-such-program
        ETCDCTL_WATCH_KEY=w/ watch w/a
        ETCDCTL_WATCH_RANGE_END=w0 watch w/a
        watch w/b w/a
        watch w/a w/b --prefix
        watch w/a --
        watch
        watch -i <<< get a\\n\\n
        compaction
        compaction first
        compaction 99999
        compact 99999
        compaction 4 --physical
        compaction 4
        watch w/a --rev 1
        watch w/a --rev 1 -w json
        """);
  }

  @Test
  void locksAndElections() throws Exception {
    both.assertSame(
        """
        lock m true
        lock m -- sh -c 'test -n "$ETCD_LOCK_REV" -a "${ETCD_LOCK_KEY%/*}" = m'
        lock m false
        lock m no-such-program
        get m/ --prefix
        lock
        elect
        elect e
        elect -l e proposal
        """);
  }
}
