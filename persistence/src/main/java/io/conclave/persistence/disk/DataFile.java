package io.conclave.persistence.disk;

import java.nio.file.Path;

/** The files and subdirectories of a data directory. Their names never change. */
public enum DataFile {
  MEMBER("member"),
  NEST("conclave"), // holds MEMBER after a move by an older release
  PROXY("proxy"), // the data of a proxy, instead of MEMBER
  FIXTURES("fixtures"), // self-signed certificates, which do not count as content
  DISCOVERY("discovery"), // where this member has registered, until its cluster has formed
  NATIVE("native"), // unpacked libraries, here and in MEMBER
  UNFINISHED("unfinished"), // while a restore or a backup fills the directory; see UnfinishedMark
  NEW_MEMBER("member.tmp"), // etcd's files while they are written, before they become MEMBER

  // These are in MEMBER, beside a file for each DifferenceRecord.Mark that is set.
  LOCK("lock"), // locked while the process runs; etcd has no such file
  IDENTITY("identity"), // the member that owns the data
  PINS("pins"), // the peers' known identities
  STARTS("starts"), // this directory's earlier starts
  ANCESTRY("ancestry"), // which leader wrote each part of the log
  CONFLICTS("conflicts"), // other directories with writes that this member may lack
  FORCED("forced"), // if the last start had --force-new-cluster
  RESTORED("restored"), // a digest of the --restore-from and the token that created the member
  PEER_URLS("peer-urls"), // the members' last known peer URLs
  ORIGIN("origin"), // what decides the conventions
  JOURNAL("journal"), // unless --wal-dir is set
  SNAPSHOTS("snapshots"),
  VALUES("values"), // the files of large values
  DAMAGED_KEYS("damaged-keys"), // the keys whose values are damaged, while there are any
  REPAIRS("repairs"), // how often and when the member has healed itself, if it ever has
  WITNESS("witness"), // how far the journal was synced
  HEAP("heap"), // under memory.high, the MiB of heap that sufficed at the last start
  INSPECTION("inspection"), // the data that differed from the majority's
  TAKEOVER("takeover"), // the note of a move in place
  SNAP("snap"), // an empty file in place of etcd's directory, so etcd fails before it writes
  WAL("wal"), // a directory by which supervisors recognize a used data directory
  BEFORE_MOVE("before-move"), // etcd's files, after a move
  AFTER_MOVE("after-move"), // the member's files, after a move was reversed
  UNSENT_BACKUP("backup.sending"), // a backup for a client, unlinked before it is sent
  BACKUP("backup.snapshot"), // in a backup, instead of all others but SNAP

  OWNER("owner"); // in a journal outside MEMBER, the incarnation that it belongs to

  public final String fileName;

  DataFile(String fileName) {
    this.fileName = fileName;
  }

  public Path in(Path parent) {
    return parent.resolve(fileName);
  }
}
