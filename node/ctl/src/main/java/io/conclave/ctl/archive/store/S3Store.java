package io.conclave.ctl.archive.store;

import io.conclave.base.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DeleteObjectsRequest;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.ObjectIdentifier;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Stores files directly below a prefix of an S3 bucket. */
final class S3Store extends StreamingStore {
  private static final int DELETIONS_PER_REQUEST = 1000;

  private final S3Client client;
  private final String bucket;
  private final Consumer<String> log;

  /** The beginning of all keys, which is empty or ends with a slash. */
  private final String root;

  private S3Store(S3Client client, String bucket, String root, Consumer<String> log) {
    this.client = client;
    this.bucket = bucket;
    this.root = root;
    this.log = log;
  }

  static StreamingStore open(
      String location, S3Options flags, Map<String, String> variables, Consumer<String> log)
      throws IOException {
    Matcher parts = S3Options.LOCATION.matcher(location);
    if (!parts.matches()) {
      throw new IOException(
          "the location must be a directory or s3://BUCKET/PREFIX; --s3-endpoint names the server");
    }
    String prefix = Objects.requireNonNullElse(parts.group(2), "");
    try {
      return new S3Store(
          new S3Access(flags, variables).client(),
          parts.group(1),
          prefix.isEmpty() ? "" : prefix + "/",
          log);
    } catch (SdkException | IllegalArgumentException | IllegalStateException invalid) {
      throw new IOException("the settings for S3 are invalid: " + invalid.getMessage(), invalid);
    }
  }

  @Override
  public String location() {
    return url("").replaceFirst("/$", "");
  }

  private String url(String name) {
    return "s3://" + bucket + "/" + root + name;
  }

  @Override
  public void list(String prefix, Consumer<Item> visitor) throws IOException {
    var pages =
        client
            .listObjectsV2Paginator(
                list -> list.bucket(bucket).prefix(root + prefix).delimiter("/"))
            .iterator();
    while (pages.hasNext()) {
      for (S3Object object : call("list", prefix, pages::next).contents()) {
        if (object.key().length() > root.length()) {
          visitor.accept(
              new Item(
                  object.key().substring(root.length()), object.size(), object.lastModified()));
        }
      }
    }
  }

  @Override
  void write(String name, Content content) throws IOException {
    var progress = new Progress("uploading " + url(name), log, System::nanoTime);
    try (var upload = new S3Upload(client, bucket, root + name, progress)) {
      var sent = hashing(upload);
      content.writeTo(sent);
      try {
        upload.complete();
      } catch (S3Exception failure) {
        // The SDK repeats a request whose response was lost, which a write-once bucket refuses.
        if (!isRefusal(failure) || !holds(name, sent.getMessageDigest().digest())) {
          throw failure;
        }
      }
    } catch (RuntimeException failure) {
      throw explain("write", name, failure);
    }
  }

  private static DigestOutputStream hashing(OutputStream out) {
    return new DigestOutputStream(out, Sha256.newDigest());
  }

  private boolean holds(String name, byte[] expected) {
    try (var stored = hashing(OutputStream.nullOutputStream())) {
      download(name, stored);
      return MessageDigest.isEqual(stored.getMessageDigest().digest(), expected);
    } catch (IOException unreadable) {
      return false;
    }
  }

  /** Tells a decision of the server from an outage. Each kind of server has codes of its own. */
  private static boolean isRefusal(S3Exception failure) {
    int status = failure.statusCode();
    return status == 501
        || (status / 100 == 4 && status != 408 && !failure.isThrottlingException());
  }

  @Override
  public void get(String name, Path destination) throws IOException {
    Content content = out -> download(name, out);
    content.saveAs(destination);
  }

  /** Resumes after a broken connection, for as long as each response brings more bytes. */
  private void download(String name, OutputStream out) throws IOException {
    var request = GetObjectRequest.builder().bucket(bucket).key(root + name);
    var progress = new Progress("downloading " + url(name), log, System::nanoTime);
    long position = 0;
    while (true) {
      try (var body = call("read", name, () -> client.getObject(request.build()))) {
        Long length = body.response().contentLength();
        if (position > 0 && body.response().contentRange() == null) {
          break;
        }
        long start = position;
        var observed = new ObservedStream(body, count -> progress.reached(start + count));
        if (length == null) {
          observed.transferTo(out);
          return;
        }
        long received = receive(observed, out);
        if (received == length) {
          return;
        }
        if (received == 0) {
          break;
        }
        position += received;
        request.range("bytes=" + position + "-").ifMatch(body.response().eTag());
      } catch (SdkException failure) {
        throw explain("read", name, failure);
      }
    }
    throw new IOException(
        "cannot read %s: the connection broke after %s bytes".formatted(url(name), position));
  }

  /** Copies a body until it ends or breaks, and returns the number of bytes. */
  private static long receive(InputStream body, OutputStream out) throws IOException {
    byte[] buffer = new byte[1 << 16];
    long received = 0;
    while (true) {
      int count;
      try {
        count = body.read(buffer);
      } catch (IOException broken) {
        return received;
      }
      if (count < 0) {
        return received;
      }
      out.write(buffer, 0, count);
      received += count;
    }
  }

  @Override
  public void delete(Collection<String> names) throws IOException {
    var keys =
        names.stream().map(name -> ObjectIdentifier.builder().key(root + name).build()).toList();
    List<String> refused = new ArrayList<>();
    for (int from = 0; from < keys.size(); from += DELETIONS_PER_REQUEST) {
      var batch = keys.subList(from, Math.min(keys.size(), from + DELETIONS_PER_REQUEST));
      var request =
          DeleteObjectsRequest.builder()
              .bucket(bucket)
              .delete(delete -> delete.objects(batch).quiet(true))
              .build();
      call("delete in", "", () -> firstRefusal(request)).ifPresent(refused::add);
    }
    if (!refused.isEmpty()) {
      throw new AccessDeniedException(refused.getFirst());
    }
  }

  /** Sends a deletion, which the server may refuse as a whole or for single keys. */
  private Optional<String> firstRefusal(DeleteObjectsRequest request) {
    try {
      return client.deleteObjects(request).errors().stream()
          .filter(error -> !"NoSuchKey".equals(error.code()))
          .findFirst()
          .map(error ->
              "cannot delete s3://%s/%s: %s (%s)"
                  .formatted(bucket, error.key(), error.message(), error.code()));
    } catch (S3Exception failure) {
      if (!isRefusal(failure)) {
        throw failure;
      }
      return Optional.of(String.valueOf(explain("delete in", "", failure).getMessage()));
    }
  }

  /** Catches every unchecked exception, because the providers of credentials throw many kinds. */
  private <T> T call(String action, String name, Supplier<T> request) throws IOException {
    try {
      return request.get();
    } catch (RuntimeException failure) {
      throw explain(action, name, failure);
    }
  }

  private IOException explain(String action, String name, RuntimeException failure) {
    String subject = "cannot " + action + " " + url(name) + ": ";
    if (failure instanceof NoSuchKeyException) {
      return new NoSuchFileException(url(name));
    }
    if (failure instanceof S3Exception refused && refused.awsErrorDetails().errorCode() != null) {
      return refusal(
          refused.awsErrorDetails().errorCode(),
          subject + refused.awsErrorDetails().errorMessage());
    }
    return new IOException(subject + failure.getMessage(), failure);
  }

  private static IOException refusal(@Nullable String code, String message) {
    String text = message + " (" + code + ")";
    return switch (String.valueOf(code)) {
      case "AccessDenied" -> new AccessDeniedException(text);
      case "NoSuchBucket" -> new IOException(text + "; create the bucket, or check --s3-endpoint");
      case "AuthorizationHeaderMalformed", "PermanentRedirect" ->
          new IOException(text + "; check --s3-region");
      default -> new IOException(text);
    };
  }

  @Override
  public void close() {
    client.close();
  }
}
