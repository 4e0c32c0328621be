package io.tidemark.bench.security;

import static java.util.stream.Collectors.joining;

import io.tidemark.internal.tls.Pem;
import io.tidemark.internal.tls.TlsKeys;
import java.io.IOException;
import java.io.StringWriter;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/**
 * Issues TLS certificates for a local cluster that exists only during one benchmark or test. The
 * authority's private key is never written to disk, and its certificates expire after a day.
 */
public final class CertificateAuthority {
  private static final Duration VALIDITY = Duration.ofDays(1);
  private static final List<String> FILES = List.of("tls.key", "tls.crt", "ca.crt");
  private static final AtomicLong SERIAL = new AtomicLong();

  /** The kinds of private keys that cert-manager writes. */
  public enum KeyFormat {
    RSA_PKCS1("RSA", 2_048),
    RSA_PKCS8("RSA", 2_048),
    EC_SEC1("EC", 256),
    EC_521_SEC1("EC", 521),
    EC_PKCS8("EC", 384),
    ED25519_PKCS8("Ed25519", 255);

    private final String algorithm;
    private final int bits;

    KeyFormat(String algorithm, int bits) {
      this.algorithm = algorithm;
      this.bits = bits;
    }

    private KeyPair generate() throws GeneralSecurityException {
      KeyPairGenerator generator = KeyPairGenerator.getInstance(algorithm);
      generator.initialize(bits);
      return generator.generateKeyPair();
    }

    private String toPem(PrivateKey key) throws IOException {
      return pemOf(name().endsWith("PKCS8") ? new JcaPKCS8Generator(key, null).generate() : key);
    }
  }

  /** A private key and its certificate with the intermediate authorities, both in PEM format. */
  public record Issued(String key, String chain, long serial) {
    /**
     * Writes {@code tls.key}, {@code tls.crt} and {@code ca.crt} as Kubernetes mounts a secret.
     * They are links into the folder {@code ..data}, which is itself a link and is replaced
     * atomically.
     */
    public void install(Path folder, CertificateAuthority... trusted) throws IOException {
      Path version = Files.createTempDirectory(Files.createDirectories(folder), "..version");
      Files.writeString(version.resolve("tls.key"), key);
      Files.writeString(version.resolve("tls.crt"), chain);
      Files.writeString(
          version.resolve("ca.crt"), Stream.of(trusted).map(it -> it.root).collect(joining()));
      Path next = Files.createSymbolicLink(folder.resolve("..next"), version.getFileName());
      Files.move(next, folder.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
      for (String file : FILES) {
        if (!Files.isSymbolicLink(folder.resolve(file))) {
          Files.createSymbolicLink(folder.resolve(file), Path.of("..data", file));
        }
      }
    }
  }

  private final KeyPair keys = KeyFormat.RSA_PKCS8.generate();
  private final String name;

  /** The root authority's certificate, and those of the intermediate authorities, in PEM format. */
  private final String root;

  private final String intermediates;

  /** Creates a root authority. All of them have the same name, as after a renewal. */
  public CertificateAuthority() throws IOException, GeneralSecurityException {
    this(VALIDITY);
  }

  public CertificateAuthority(Duration validity) throws IOException, GeneralSecurityException {
    this.name = "CN=Tidemark test authority";
    this.root = pemOf(sign(name, keys.getPublic(), isAuthority(), validity));
    this.intermediates = "";
  }

  /** Creates an intermediate authority. */
  public CertificateAuthority(CertificateAuthority issuer, Duration validity)
      throws IOException, GeneralSecurityException {
    this.name = "CN=Tidemark test intermediate " + SERIAL.incrementAndGet();
    this.root = issuer.root;
    this.intermediates =
        pemOf(issuer.sign(name, keys.getPublic(), isAuthority(), validity)) + issuer.intermediates;
  }

  private static Extension isAuthority() throws IOException {
    return Extension.create(Extension.basicConstraints, true, new BasicConstraints(true));
  }

  /**
   * @param host the IP address or the DNS name for which the certificate is valid
   */
  public Issued issue(String subject, String host, KeyFormat format)
      throws IOException, GeneralSecurityException {
    KeyPair subjectKeys = format.generate();
    int type = IPAddress.isValid(host) ? GeneralName.iPAddress : GeneralName.dNSName;
    Extension names =
        Extension.create(
            Extension.subjectAlternativeName,
            // A certificate without a subject must mark its alternative names as critical.
            subject.isEmpty(),
            new GeneralNames(new GeneralName(type, host)));
    X509CertificateHolder certificate = sign(subject, subjectKeys.getPublic(), names, VALIDITY);
    return new Issued(
        format.toPem(subjectKeys.getPrivate()),
        pemOf(certificate) + intermediates,
        certificate.getSerialNumber().longValue());
  }

  /** Issues a certificate with an RSA key, and installs it so that it trusts this authority. */
  public void issue(Path folder, String subject, String host)
      throws IOException, GeneralSecurityException {
    issue(subject, host, KeyFormat.RSA_PKCS8).install(folder, this);
  }

  /** The settings of an actor system that uses the files at this path. */
  public static Map<String, String> settingsFor(Path folder) {
    String engine = "akka.remote.artery.ssl.rotating-keys-engine.";
    return Map.of(
        "akka.remote.artery.transport",
        "tls-tcp",
        "akka.remote.artery.ssl.ssl-engine-provider",
        "io.tidemark.internal.tls.PemSslEngineProvider",
        engine + "key-file",
        folder.resolve("tls.key").toString(),
        engine + "cert-file",
        folder.resolve("tls.crt").toString(),
        engine + "ca-cert-file",
        folder.resolve("ca.crt").toString());
  }

  /** Reads the files at this path. */
  public static SSLContext contextFor(Path folder) {
    List<Pem> files = FILES.stream().map(file -> Pem.read(folder.resolve(file))).toList();
    return TlsKeys.of(files.get(0), files.get(1), files.get(2), new SecureRandom()).context();
  }

  private X509CertificateHolder sign(
      String subject, PublicKey subjectKey, Extension extension, Duration validity)
      throws IOException, GeneralSecurityException {
    Instant now = Instant.now();
    try {
      return new JcaX509v3CertificateBuilder(
              new X500Principal(name),
              BigInteger.valueOf(SERIAL.incrementAndGet()),
              Date.from(now.minus(VALIDITY)),
              Date.from(now.plus(validity)),
              new X500Principal(subject),
              subjectKey)
          .addExtension(extension)
          .build(new JcaContentSignerBuilder("SHA256withRSA").build(keys.getPrivate()));
    } catch (OperatorCreationException e) {
      throw new GeneralSecurityException("cannot sign the certificate of " + subject, e);
    }
  }

  private static String pemOf(Object content) throws IOException {
    StringWriter text = new StringWriter();
    try (JcaPEMWriter writer = new JcaPEMWriter(text)) {
      writer.writeObject(content);
    }
    return text.toString();
  }
}
