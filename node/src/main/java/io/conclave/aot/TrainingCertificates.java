package io.conclave.aot;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.conclave.net.tls.TlsFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.SSLContext;

/**
 * The certificates of a training run. They come from keytool, because a cached class that uses
 * Bouncy Castle makes the JVM check that library's signature at every start.
 *
 * @param own a file with a certificate for the loopback address and its key
 * @param authority a file with the CA that has signed it
 */
public record TrainingCertificates(Path own, Path authority) implements AutoCloseable {
  private static final String PASSWORD = "rehearsal";

  /** Writes new files into the directory. */
  public static TrainingCertificates issue(Path directory, String algorithm, int bits)
      throws IOException, GeneralSecurityException, InterruptedException {
    Path own = Files.createTempFile(directory, "rehearsal", ".pem");
    Path scratch = Path.of(own + ".jks");
    String generate = "-genkeypair -keyalg %s -keysize %d ".formatted(algorithm, bits);
    keytool(scratch, generate + "-alias ca -dname CN=ca -ext bc:c -ext ku:c=keyCertSign");
    keytool(
        scratch,
        generate
            + "-alias own -dname CN=own -signer ca -ext san=ip:127.0.0.1,dns:localhost"
            + " -ext ku:c=dig,keyEnc -ext eku=serverAuth,clientAuth");
    KeyStore store = KeyStore.getInstance("JKS");
    try (var in = Files.newInputStream(scratch, StandardOpenOption.DELETE_ON_CLOSE)) {
      store.load(in, PASSWORD.toCharArray());
    }
    var files = new TrainingCertificates(own, Path.of(own + ".ca"));
    Files.writeString(files.authority, pem("CERTIFICATE", store.getCertificate("ca").getEncoded()));
    Files.writeString(
        own,
        pem("CERTIFICATE", store.getCertificate("own").getEncoded())
            + pem("PRIVATE KEY", store.getKey("own", PASSWORD.toCharArray()).getEncoded()));
    return files;
  }

  /** Returns a context for either side of a connection. */
  public SSLContext context() throws IOException {
    return TlsFiles.of(own.toString(), own.toString(), authority.toString()).read().context();
  }

  @Override
  public void close() throws IOException {
    Files.delete(own);
    Files.delete(authority);
  }

  private static void keytool(Path store, String words) throws IOException, InterruptedException {
    List<String> line = new ArrayList<>();
    line.add(Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    line.addAll(List.of(words.split(" ", -1)));
    line.addAll(
        List.of("-J-XX:TieredStopAtLevel=1", "-storetype", "JKS", "-keystore", store.toString()));
    line.addAll(List.of("-storepass", PASSWORD, "-keypass", PASSWORD));
    Process process = new ProcessBuilder(line).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    if (process.waitFor() != 0) {
      throw new IOException("keytool failed: " + output);
    }
  }

  private static String pem(String label, byte[] der) {
    return "-----BEGIN %s-----\n%s\n-----END %s-----\n"
        .formatted(label, Base64.getMimeEncoder().encodeToString(der), label);
  }
}
