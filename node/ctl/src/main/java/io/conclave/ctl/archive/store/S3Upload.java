package io.conclave.ctl.archive.store;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.SequenceInputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.utils.Md5Utils;

/**
 * Uploads one object, and holds one part of it in memory. A small object takes a single request.
 * The object appears only at {@link #complete}. Each request carries an MD5 sum, which the server
 * checks, and which buckets with Object Lock require.
 */
final class S3Upload extends OutputStream {
  /** One round of a busy archiver fits a single request, unless the heap is small. */
  static final int PART_BYTES =
      Math.clamp(Runtime.getRuntime().maxMemory() / 8, 16 << 20, 64 << 20);

  private final S3Client client;
  private final String bucket;
  private final String key;
  private final Progress progress;
  private final List<CompletedPart> parts = new ArrayList<>();
  private @Nullable String uploadId;

  /** Keeps the bytes in pieces, because an array that doubles needs three times their size. */
  private final List<byte[]> pieces = new ArrayList<>();

  private int buffered;

  S3Upload(S3Client client, String bucket, String key, Progress progress) {
    this.client = client;
    this.bucket = bucket;
    this.key = key;
    this.progress = progress;
  }

  @Override
  public void write(int value) throws IOException {
    write(new byte[] {(byte) value}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int offset, int length) throws IOException {
    int written = 0;
    while (written < length) {
      if (buffered == PART_BYTES) {
        sendPart();
      }
      int count = Math.min(length - written, PART_BYTES - buffered);
      pieces.add(Arrays.copyOfRange(bytes, offset + written, offset + written + count));
      buffered += count;
      written += count;
    }
  }

  private InputStream read() {
    return new SequenceInputStream(
        Collections.enumeration(pieces.stream().map(ByteArrayInputStream::new).toList()));
  }

  private RequestBody body() {
    long start = (long) parts.size() * PART_BYTES;
    return RequestBody.fromContentProvider(
        () -> new ObservedStream(read(), sent -> progress.reached(start + sent)),
        buffered,
        "application/octet-stream");
  }

  private void sendPart() throws IOException {
    if (uploadId == null) {
      tryCleanup(this::abortEarlierUploads);
      uploadId = client.createMultipartUpload(create -> create.bucket(bucket).key(key)).uploadId();
    }
    int number = parts.size() + 1;
    String md5 = Md5Utils.md5AsBase64(read());
    var sent =
        client.uploadPart(
            part ->
                part.bucket(bucket).key(key).uploadId(uploadId).partNumber(number).contentMD5(md5),
            body());
    parts.add(CompletedPart.builder().partNumber(number).eTag(sent.eTag()).build());
    pieces.clear();
    buffered = 0;
  }

  void complete() throws IOException {
    if (uploadId == null) {
      String md5 = Md5Utils.md5AsBase64(read());
      client.putObject(put -> put.bucket(bucket).key(key).contentMD5(md5), body());
      return;
    }
    sendPart();
    client.completeMultipartUpload(complete ->
        complete
            .bucket(bucket)
            .key(key)
            .uploadId(uploadId)
            .multipartUpload(upload -> upload.parts(parts)));
    uploadId = null;
  }

  /** Frees the parts of this object that a killed process left. */
  private void abortEarlierUploads() {
    for (var upload :
        client.listMultipartUploads(list -> list.bucket(bucket).prefix(key)).uploads()) {
      if (key.equals(upload.key())) {
        abort(upload.uploadId());
      }
    }
  }

  private void abort(String id) {
    client.abortMultipartUpload(abort -> abort.bucket(bucket).key(key).uploadId(id));
  }

  private static void tryCleanup(Runnable cleanup) {
    try {
      cleanup.run();
    } catch (SdkException refused) {
      // The credentials need not allow this. Abandoned parts take space, but no reader sees them.
    }
  }

  /** Aborts the upload, unless it is complete. */
  @Override
  public void close() {
    String id = uploadId;
    if (id != null) {
      tryCleanup(() -> abort(id));
    }
  }
}
