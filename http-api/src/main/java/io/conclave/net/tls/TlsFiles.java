package io.conclave.net.tls;

import static java.util.stream.Collectors.joining;

import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The names of the PEM files that configure TLS for one side of a connection. An empty name means
 * that there is no such file.
 *
 * @param certificate the file with this side's certificate and its intermediates, in any order
 * @param key the file with the private key of that certificate
 * @param authorities the files with the CAs that may sign the other side's certificates; without
 *     any, the machine's CAs are trusted
 * @param revoked the files with revocation lists for the other side's certificates
 */
public record TlsFiles(
    String certificate, String key, List<String> authorities, List<String> revoked) {
  public TlsFiles {
    authorities = authorities.stream().filter(name -> !name.isEmpty()).distinct().toList();
    revoked = revoked.stream().filter(name -> !name.isEmpty()).toList();
  }

  /** Names a client's files: an optional certificate and key, and the CA that verifies servers. */
  public static TlsFiles of(String certificate, String key, String authority) {
    return new TlsFiles(certificate, key, List.of(authority), List.of());
  }

  /** Whether no file was named. */
  public boolean isEmpty() {
    return names().findAny().isEmpty();
  }

  /**
   * Reads and parses all files.
   *
   * @throws UnusableFile for the first problem in any of the files
   */
  public TlsMaterial read() throws UnusableFile {
    return material(content());
  }

  /**
   * Reads the current content of all files. The other methods find a file by its position: the
   * certificate and the key come first if there are any, then the CAs, then the revocation lists.
   */
  List<PemFile> content() throws UnusableFile {
    if (certificate.isEmpty() != key.isEmpty()) {
      throw new UnusableFile(
          "KeyFile and CertFile must both be present[key: %s, cert: %s]"
              .formatted(key, certificate));
    }
    List<PemFile> content = new ArrayList<>();
    for (String name : names().toList()) {
      content.add(PemFile.read(name));
    }
    return content;
  }

  /** Reads the files again. An unreadable one keeps its old content, and adds to the problems. */
  List<PemFile> content(List<PemFile> before, List<String> problems) {
    return before.stream()
        .map(file -> readOrKeep(() -> PemFile.read(file.name()), file, problems))
        .toList();
  }

  TlsMaterial material(List<PemFile> content) throws UnusableFile {
    return new TlsMaterial(
        chain(content), ownKey(content), authorities(content), revocations(content));
  }

  /**
   * Parses {@code content}, keeping the value from {@code before} for each unusable part. The parts
   * (certificate with key, CAs, revocation lists) are independent, so that an error in one does not
   * block an update of the others.
   */
  TlsMaterial material(List<PemFile> content, TlsMaterial before, List<String> problems) {
    TlsMaterial own =
        readOrKeep(
            () -> new TlsMaterial(chain(content), ownKey(content), List.of(), List.of()),
            before,
            problems);
    return new TlsMaterial(
        own.chain(),
        own.key(),
        readOrKeep(() -> authorities(content), before.authorities(), problems),
        readOrKeep(() -> revocations(content), before.revoked(), problems));
  }

  /** Returns whether one of the CAs has become valid or has expired since {@code before}. */
  boolean authoritiesChanged(List<PemFile> content, TlsMaterial before) {
    try {
      return !authorities(content).equals(before.authorities());
    } catch (UnusableFile none) {
      return false;
    }
  }

  @FunctionalInterface
  private interface Part<T> {
    T read() throws UnusableFile;
  }

  private static <T> T readOrKeep(Part<T> part, T before, List<String> problems) {
    try {
      return part.read();
    } catch (UnusableFile | RuntimeException unusable) {
      problems.add(String.valueOf(unusable.getMessage()));
      return before;
    }
  }

  private Stream<String> names() {
    return Stream.of(List.of(certificate, key), authorities, revoked)
        .flatMap(List::stream)
        .filter(name -> !name.isEmpty());
  }

  private Optional<PrivateKey> ownKey(List<PemFile> content) throws UnusableFile {
    return key.isEmpty() ? Optional.empty() : Optional.of(content.get(1).key());
  }

  /** Returns the CAs that are valid now. Others are skipped, but it is an error if none remains. */
  private List<X509Certificate> authorities(List<PemFile> content) throws UnusableFile {
    List<X509Certificate> all = new ArrayList<>();
    int first = key.isEmpty() ? 0 : 2;
    for (PemFile file : content.subList(first, first + authorities.size())) {
      all.addAll(file.authorities());
    }
    List<X509Certificate> valid = all.stream().filter(TlsFiles::isValidNow).toList();
    if (valid.isEmpty() && !all.isEmpty()) {
      throw new UnusableFile(authorities.getFirst(), problem(all.getFirst()).orElseThrow());
    }
    return valid;
  }

  private List<X509CRL> revocations(List<PemFile> content) throws UnusableFile {
    List<X509CRL> lists = new ArrayList<>();
    for (PemFile file : content.subList(content.size() - revoked.size(), content.size())) {
      lists.addAll(file.revocations());
    }
    return lists;
  }

  /**
   * Builds the chain: the key's certificate, then its issuer, and so on as far as the file goes.
   */
  private List<X509Certificate> chain(List<PemFile> content) throws UnusableFile {
    if (key.isEmpty()) {
      return List.of();
    }
    PrivateKey of = content.get(1).key();
    List<X509Certificate> all = content.getFirst().certificates();
    X509Certificate own = null;
    for (X509Certificate one : all) {
      own = own == null && isKeyOf(one, of) ? one : own;
    }
    if (own == null) {
      throw new UnusableFile(key, "the key does not match the certificate " + certificate);
    }
    Optional<String> problem = problem(own);
    if (problem.isPresent()) {
      throw new UnusableFile(certificate, problem.get());
    }
    List<X509Certificate> chain = new ArrayList<>();
    for (X509Certificate next = own; next != null && !chain.contains(next); ) {
      chain.add(next);
      X509Certificate last = next;
      next = all.stream().filter(one -> isSignedBy(last, one)).findFirst().orElse(null);
    }
    return chain;
  }

  static boolean isValidNow(X509Certificate certificate) {
    return problem(certificate).isEmpty();
  }

  private static Optional<String> problem(X509Certificate certificate) {
    try {
      certificate.checkValidity();
      return Optional.empty();
    } catch (CertificateExpiredException over) {
      return Optional.of("the certificate expired at " + certificate.getNotAfter().toInstant());
    } catch (CertificateNotYetValidException early) {
      return Optional.of(
          "the certificate is not valid before " + certificate.getNotBefore().toInstant());
    }
  }

  static boolean isSignedBy(X509Certificate certificate, X509Certificate by) {
    if (!certificate.getIssuerX500Principal().equals(by.getSubjectX500Principal())) {
      return false;
    }
    try {
      certificate.verify(by.getPublicKey());
      return true;
    } catch (GeneralSecurityException another) {
      return false;
    }
  }

  /** Returns whether the certificate verifies a signature made with {@code key}. */
  private static boolean isKeyOf(X509Certificate certificate, PrivateKey key) {
    String algorithm =
        switch (key.getAlgorithm()) {
          case "RSA" -> "SHA256withRSA";
          case "EC" -> "SHA256withECDSA";
          default -> key.getAlgorithm();
        };
    try {
      Signature signature = Signature.getInstance(algorithm);
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      return signature.verify(signed);
    } catch (GeneralSecurityException another) {
      return false;
    }
  }

  @Override
  public String toString() {
    return names().collect(joining(", "));
  }
}
