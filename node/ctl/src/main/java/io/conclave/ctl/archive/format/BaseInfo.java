package io.conclave.ctl.archive.format;

import io.conclave.base.BinaryReader;
import io.conclave.base.Bytes;
import io.conclave.base.MalformedData;
import io.conclave.etcd.v3.SnapshotHash;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.List;

/**
 * The metadata of a snapshot in the archive: the origin of its timeline, and its SHA-256. It is
 * stored in the snapshot's {@code .info} file, which contains only a {@link Footer}.
 *
 * @param ancestors the last few timelines that its archiver wrote before this one, newest first
 */
public record BaseInfo(Origin origin, Bytes sha256, List<TimelineId> ancestors) {
  /** Returns the SHA-256 at the end of a snapshot, without verifying it. */
  public static Bytes sha256Of(Path snapshot) throws IOException {
    try (FileChannel channel = FileChannel.open(snapshot)) {
      return Footer.bytesAt(
          snapshot, channel, channel.size() - SnapshotHash.BYTES, SnapshotHash.BYTES);
    }
  }

  public Bytes encode(FileName name) {
    return Footer.encode(
        name,
        fields -> {
          fields
              .writeBoolean(origin.isConclave())
              .writeLong(origin.clusterId())
              .writeText(origin.cause().name())
              .writeText(origin.reason())
              .writeBytes(sha256)
              .writeVarint(ancestors.size());
          ancestors.forEach(id -> fields.writeVarint(id.number()).writeText(id.unique()));
        });
  }

  public static BaseInfo read(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      Footer footer = Footer.read(file, channel);
      if (footer.offset() != 0) {
        throw DamagedArchive.altered(file, "it has extra bytes");
      }
      BinaryReader fields = footer.fields();
      var origin =
          new Origin(
              fields.readBoolean(),
              fields.readLong(),
              Origin.Cause.valueOf(fields.readText()),
              fields.readText());
      Bytes sha256 = fields.readBytes();
      // The files of release 1.1.0 end here.
      List<TimelineId> ancestors =
          fields.remaining() == 0
              ? List.of()
              : fields.readList(2, in -> new TimelineId((int) in.readNatural(), in.readText()));
      return new BaseInfo(origin, sha256, ancestors);
    } catch (MalformedData | IllegalArgumentException malformed) {
      throw DamagedArchive.altered(file, malformed.getMessage());
    }
  }
}
