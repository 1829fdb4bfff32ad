package io.conclave.ctl.archive.store;

import java.util.regex.Pattern;
import picocli.CommandLine.Option;

/** The flags for S3. This class does not load the AWS SDK. An empty value means "not given". */
final class S3Options {
  /** The groups are the bucket and the prefix. */
  static final Pattern LOCATION = Pattern.compile("s3://([\\w.-]+)(?:/+(.*?))?/*");

  @Option(
      names = {"--s3-endpoint", "--endpoint-url"},
      paramLabel = "URL",
      description = "the S3 server, if it is not Amazon's (AWS_ENDPOINT_URL)")
  String endpoint = "";

  @Option(
      names = "--s3-region",
      paramLabel = "NAME",
      description = "the bucket's region (AWS_REGION)")
  String region = "";

  @Option(
      names = "--s3-cacert",
      paramLabel = "FILE",
      description = "verify the S3 server with this CA bundle (AWS_CA_BUNDLE)")
  String caBundle = "";

  @Option(
      names = "--s3-profile",
      paramLabel = "NAME",
      description = "the profile in AWS's credentials and config files (AWS_PROFILE)")
  String profile = "";

  @Option(
      names = "--s3-credentials-file",
      paramLabel = "FILE",
      description = "a file like ~/.aws/credentials (AWS_SHARED_CREDENTIALS_FILE)")
  String credentialsFile = "";

  @Option(
      names = {"--s3-access-key", "--s3-access-key-id"},
      paramLabel = "ID",
      description = "the access key (AWS_ACCESS_KEY_ID)")
  String accessKey = "";

  @Option(
      names = {"--s3-secret-key", "--s3-secret-access-key"},
      paramLabel = "SECRET",
      description = "its secret; other users can see a flag, so prefer AWS_SECRET_ACCESS_KEY")
  String secretKey = "";
}
