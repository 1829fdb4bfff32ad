package io.conclave.ctl.archive.store;

import io.conclave.net.tls.PemFile;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManagerFactory;
import software.amazon.awssdk.auth.credentials.AnonymousCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.client.builder.AwsClientBuilder;
import software.amazon.awssdk.awscore.client.builder.AwsSyncClientBuilder;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.core.SdkSystemSetting;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.SystemPropertyTlsKeyManagersProvider;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSupplier;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.s3.LegacyMd5Plugin;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsWebIdentityTokenFileCredentialsProvider;

/**
 * Configures the S3 client from flags, AWS's variables and AWS's files, in this order of
 * precedence. The SDK's default providers are avoided, because they end at the instance metadata
 * service.
 */
final class S3Access {
  private static final int ATTEMPTS = 5;

  private final S3Options flags;
  private final Map<String, String> variables;
  private final ProfileFileSupplier profiles;
  private final String profile;

  S3Access(S3Options flags, Map<String, String> variables) throws IOException {
    // This also covers the clients that the SDK creates itself for a profile with a role.
    System.setProperty(SdkSystemSetting.AWS_EC2_METADATA_DISABLED.property(), "true");
    this.flags = flags;
    this.variables = variables;
    if (!flags.credentialsFile.isEmpty() && !Files.isReadable(Path.of(flags.credentialsFile))) {
      throw new IOException("cannot read --s3-credentials-file " + flags.credentialsFile);
    }
    String home = first(variable("HOME"), System.getProperty("user.home"));
    String credentials =
        first(
            flags.credentialsFile,
            variable("AWS_SHARED_CREDENTIALS_FILE"),
            home + "/.aws/credentials");
    String config = first(variable("AWS_CONFIG_FILE"), home + "/.aws/config");
    profiles =
        ProfileFileSupplier.aggregate(
            profileFile(credentials, ProfileFile.Type.CREDENTIALS),
            profileFile(config, ProfileFile.Type.CONFIGURATION));
    profile = first(flags.profile, variable("AWS_PROFILE"), "default");
    if (!profile.equals("default") && profiles.get().profile(profile).isEmpty()) {
      throw new IOException(
          "the profile %s is in neither %s nor %s".formatted(profile, credentials, config));
    }
  }

  private static ProfileFileSupplier profileFile(String name, ProfileFile.Type type) {
    Path file = Path.of(name);
    return Files.isRegularFile(file) && Files.isReadable(file)
        ? ProfileFileSupplier.reloadWhenModified(file, type)
        : ProfileFileSupplier.fixedProfileFile(ProfileFile.aggregator().build());
  }

  S3Client client() throws IOException {
    String endpoint = first(flags.endpoint, configuredEndpoint("AWS_ENDPOINT_URL_S3", "s3"));
    String style =
        first(property(profile, "s3.addressing_style"), endpoint.isEmpty() ? "virtual" : "path");
    // Many servers other than Amazon's know neither its newer checksums nor its chunked encoding.
    return configure(S3Client.builder(), endpoint)
        .credentialsProvider(credentials())
        .forcePathStyle(!style.equals("virtual"))
        .crossRegionAccessEnabled(endpoint.isEmpty())
        .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
        .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
        .addPlugin(LegacyMd5Plugin.create())
        .serviceConfiguration(s3 -> s3.chunkedEncodingEnabled(false).expectContinueEnabled(false))
        .build();
  }

  private String configuredEndpoint(String variable, String service) {
    String ofService =
        profiles
            .get()
            .getSection("services", property(profile, "services"))
            .flatMap(section -> section.property(service + ".endpoint_url"))
            .orElse("");
    return first(
        variable(variable),
        variable("AWS_ENDPOINT_URL"),
        ofService,
        property(profile, "endpoint_url"));
  }

  private <B extends AwsClientBuilder<B, C> & AwsSyncClientBuilder<B, C>, C> B configure(
      B builder, String endpoint) throws IOException {
    if (!endpoint.isEmpty()) {
      if (!endpoint.matches("https?://[^/@]+(/.*)?") || URI.create(endpoint).getHost() == null) {
        throw new IOException(
            "the S3 endpoint must be a URL such as https://HOST:PORT, without an underscore in"
                + " HOST");
      }
      builder.endpointOverride(URI.create(endpoint));
    }
    String caBundle =
        first(flags.caBundle, variable("AWS_CA_BUNDLE"), property(profile, "ca_bundle"));
    SSLSocketFactory tls = caBundle.isEmpty() ? null : trust(caBundle);
    String region =
        first(
            flags.region,
            variable("AWS_REGION"),
            variable("AWS_DEFAULT_REGION"),
            property(profile, "region"),
            "us-east-1");
    return builder
        .region(Region.of(region))
        .defaultsMode(DefaultsMode.STANDARD)
        .httpClient(new S3Transport(variables, tls, S3Transport.PATIENCE))
        .overrideConfiguration(client ->
            client
                .defaultProfileFile(profiles.get())
                .defaultProfileName(profile)
                .retryStrategy(retries -> retries.maxAttempts(ATTEMPTS)));
  }

  private static SSLSocketFactory trust(String bundle) throws IOException {
    try {
      KeyStore authorities = KeyStore.getInstance(KeyStore.getDefaultType());
      authorities.load(null, null);
      for (var certificate : PemFile.read(bundle).authorities()) {
        authorities.setCertificateEntry("ca" + authorities.size(), certificate);
      }
      var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trust.init(authorities);
      var tls = SSLContext.getInstance("TLS");
      tls.init(
          SystemPropertyTlsKeyManagersProvider.create().keyManagers(),
          trust.getTrustManagers(),
          null);
      return tls.getSocketFactory();
    } catch (GeneralSecurityException | IOException failure) {
      throw new IOException("cannot use the CA bundle: " + failure.getMessage(), failure);
    }
  }

  private AwsCredentialsProvider credentials() throws IOException {
    boolean namesProfile = !first(flags.profile, flags.credentialsFile).isEmpty();
    if (namesProfile && first(flags.accessKey, flags.secretKey).isEmpty()) {
      return profileCredentials();
    }
    String key = first(flags.accessKey, variable("AWS_ACCESS_KEY_ID"));
    String secret = first(flags.secretKey, variable("AWS_SECRET_ACCESS_KEY"));
    if (key.isEmpty() != secret.isEmpty()) {
      throw new IOException(
          "S3 needs both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or their flags");
    }
    if (!key.isEmpty()) {
      String token = flags.accessKey.isEmpty() ? variable("AWS_SESSION_TOKEN") : "";
      return StaticCredentialsProvider.create(
          token.isEmpty()
              ? AwsBasicCredentials.create(key, secret)
              : AwsSessionCredentials.create(key, secret, token));
    }
    String tokenFile = variable("AWS_WEB_IDENTITY_TOKEN_FILE");
    return tokenFile.isEmpty()
        ? profileCredentials()
        : webIdentity(tokenFile, variable("AWS_ROLE_ARN"), variable("AWS_ROLE_SESSION_NAME"));
  }

  private AwsCredentialsProvider webIdentity(String tokenFile, String role, String session)
      throws IOException {
    if (role.isEmpty()) {
      throw new IOException(
          "a web identity token needs a role: set AWS_ROLE_ARN, or role_arn in the profile");
    }
    // MinIO and Ceph exchange tokens at their S3 endpoint, and their tokens must not go to Amazon.
    String s3 = first(flags.endpoint, configuredEndpoint("AWS_ENDPOINT_URL_S3", "s3"));
    String endpoint =
        first(
            configuredEndpoint("AWS_ENDPOINT_URL_STS", "sts"),
            s3.contains(".amazonaws.com") ? "" : s3);
    return StsWebIdentityTokenFileCredentialsProvider.builder()
        .stsClient(
            configure(StsClient.builder(), endpoint)
                .credentialsProvider(AnonymousCredentialsProvider.create())
                .build())
        .webIdentityTokenFile(Path.of(tokenFile))
        .roleArn(role)
        .roleSessionName(first(session, "conclave-archive"))
        .build();
  }

  private AwsCredentialsProvider profileCredentials() throws IOException {
    if (profiles.get().profile(profile).isEmpty()) {
      throw new IOException(
          "there are no credentials for S3: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or"
              + " AWS_WEB_IDENTITY_TOKEN_FILE, or use --s3-credentials-file or --s3-profile");
    }
    String tokenFile = property(profile, "web_identity_token_file");
    if (!tokenFile.isEmpty()) {
      return webIdentity(
          tokenFile, property(profile, "role_arn"), property(profile, "role_session_name"));
    }
    Set<String> seen = new HashSet<>();
    for (String name = profile; seen.add(name); name = property(name, "source_profile")) {
      if (!first(property(name, "credential_source"), "Environment")
          .equalsIgnoreCase("Environment")) {
        throw new IOException(
            "the profile "
                + name
                + " needs a metadata service, which is never contacted: use an access key or a web"
                + " identity token");
      }
    }
    return ProfileCredentialsProvider.builder().profileFile(profiles).profileName(profile).build();
  }

  private String property(String profileName, String name) {
    return profiles.get().profile(profileName).flatMap(found -> found.property(name)).orElse("");
  }

  private String variable(String name) {
    return variables.getOrDefault(name, "").strip();
  }

  private static String first(String... values) {
    return Stream.of(values).filter(value -> !value.isEmpty()).findFirst().orElse("");
  }
}
