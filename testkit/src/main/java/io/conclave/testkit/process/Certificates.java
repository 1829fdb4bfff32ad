package io.conclave.testkit.process;

import io.conclave.net.tls.TlsFiles;
import io.conclave.net.tls.UnusableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLContext;

/**
 * The TLS files that {@code deploy/tls/make-certificates} generates for test members and clients.
 */
public record Certificates(Path directory) {
  /** A test that calls {@link #use} must lock the JUnit resource of this name. */
  public static final String DEFAULT_CONTEXT = "default TLS context";

  /** Generates the certificates, which needs {@code openssl}. */
  public static Certificates generate(Path directory) throws IOException, InterruptedException {
    return generate(directory, List.of("--member", "member", "--client", "me"));
  }

  /** Generates the certificates that these options of the script name. */
  public static Certificates generate(Path directory, List<String> options)
      throws IOException, InterruptedException {
    Path script = LaunchCommand.projectRoot().resolve("deploy/tls/make-certificates");
    List<String> command = new ArrayList<>(List.of("sh", script.toString(), directory.toString()));
    command.addAll(options);
    Process process = new ProcessBuilder(command).inheritIO().start();
    if (process.waitFor() != 0) {
      throw new IOException("no certificates");
    }
    return new Certificates(directory);
  }

  /**
   * Sets this JVM's default TLS context to trust the members and present the client certificate.
   */
  public void use() throws IOException {
    use("me");
  }

  /** Like {@link #use()}, with the certificate of another client. */
  public void use(String client) throws IOException {
    try {
      SSLContext.setDefault(
          TlsFiles.of(file(client + ".crt"), file(client + ".key"), file("ca.crt"))
              .read()
              .context());
    } catch (UnusableFile broken) {
      throw new IOException(broken);
    }
  }

  /** Returns the flags with which a member uses these certificates and requires them of others. */
  public List<String> flags() {
    return List.of(
        "--cert-file=" + file("member.crt"),
        "--key-file=" + file("member.key"),
        "--client-cert-auth",
        "--trusted-ca-file=" + file("ca.crt"),
        "--peer-cert-file=" + file("member.crt"),
        "--peer-key-file=" + file("member.key"),
        "--peer-client-cert-auth",
        "--peer-trusted-ca-file=" + file("ca.crt"));
  }

  /** Returns the flags with which a v3 command of {@code conclavectl} uses these certificates. */
  public List<String> clientFlags() {
    return List.of(
        "--cacert=" + file("ca.crt"), "--cert=" + file("me.crt"), "--key=" + file("me.key"));
  }

  /** Returns the path of one of the files. */
  public String file(String name) {
    return directory.resolve(name).toString();
  }
}
