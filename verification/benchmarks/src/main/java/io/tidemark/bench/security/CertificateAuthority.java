package io.tidemark.bench.security;

import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.pkcs.PrivateKeyInfo;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.cert.X509CertificateHolder;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.PEMParser;
import org.bouncycastle.openssl.jcajce.JcaPEMKeyConverter;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/**
 * Issues TLS certificates for a local cluster that exists only during one benchmark or test. The
 * authority's private key is never written to disk, and its certificates expire after a day.
 */
public final class CertificateAuthority {
  private static final String NAME = "CN=Tidemark test authority";
  private static final Duration VALIDITY = Duration.ofDays(1);

  private final KeyPair keys = newKeys();
  private final X509CertificateHolder certificate;
  private long serial;

  public CertificateAuthority() throws IOException, GeneralSecurityException {
    Extension isAuthority =
        Extension.create(Extension.basicConstraints, true, new BasicConstraints(true));
    this.certificate = sign(NAME, keys.getPublic(), isAuthority);
  }

  /**
   * Writes {@code tls.key}, {@code tls.crt} and {@code ca.crt} to a new directory, and points a
   * symbolic link at it. The link is replaced atomically, so a running node never sees a file that
   * is only partly written.
   *
   * @param address the IP address for which the certificate is valid
   * @return the certificate's serial number
   */
  public long issue(Path link, String subject, String address)
      throws IOException, GeneralSecurityException {
    KeyPair subjectKeys = newKeys();
    Extension names =
        Extension.create(
            Extension.subjectAlternativeName,
            false,
            new GeneralNames(new GeneralName(GeneralName.iPAddress, address)));
    Path dir = Files.createTempDirectory(link.toAbsolutePath().getParent(), "keys");
    writePem(
        dir.resolve("tls.key"), new JcaPKCS8Generator(subjectKeys.getPrivate(), null).generate());
    writePem(dir.resolve("tls.crt"), sign(subject, subjectKeys.getPublic(), names));
    writePem(dir.resolve("ca.crt"), certificate);
    Files.move(
        Files.createSymbolicLink(dir.resolve("link"), dir), link, StandardCopyOption.ATOMIC_MOVE);
    return serial;
  }

  /** The settings of an actor system that uses the files at this path. */
  public static Map<String, String> settingsFor(Path link) {
    String engine = "akka.remote.artery.ssl.rotating-keys-engine.";
    return Map.of(
        "akka.remote.artery.transport",
        "tls-tcp",
        "akka.remote.artery.ssl.ssl-engine-provider",
        "akka.remote.artery.tcp.ssl.RotatingKeysSSLEngineProvider",
        engine + "key-file",
        link.resolve("tls.key").toString(),
        engine + "cert-file",
        link.resolve("tls.crt").toString(),
        engine + "ca-cert-file",
        link.resolve("ca.crt").toString());
  }

  /** Reads the files at this path. */
  static SSLContext contextFor(Path link) throws IOException, GeneralSecurityException {
    char[] password = new char[0];
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, password);
    store.setCertificateEntry("authority", certificateIn(link.resolve("ca.crt")));
    PrivateKey key = privateKeyIn(link.resolve("tls.key"));
    store.setKeyEntry(
        "own", key, password, new Certificate[] {certificateIn(link.resolve("tls.crt"))});
    KeyManagerFactory own = KeyManagerFactory.getInstance("SunX509");
    own.init(store, password);
    TrustManagerFactory trusted = TrustManagerFactory.getInstance("PKIX");
    trusted.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(own.getKeyManagers(), trusted.getTrustManagers(), null);
    return context;
  }

  private static Certificate certificateIn(Path file) throws IOException, GeneralSecurityException {
    try (InputStream in = Files.newInputStream(file)) {
      return CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  private static PrivateKey privateKeyIn(Path file) throws IOException {
    try (PEMParser parser = new PEMParser(Files.newBufferedReader(file))) {
      return new JcaPEMKeyConverter().getPrivateKey((PrivateKeyInfo) parser.readObject());
    }
  }

  private static KeyPair newKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2_048);
    return generator.generateKeyPair();
  }

  private X509CertificateHolder sign(String subject, PublicKey subjectKey, Extension extension)
      throws IOException, GeneralSecurityException {
    Instant now = Instant.now();
    try {
      return new JcaX509v3CertificateBuilder(
              new X500Principal(NAME),
              BigInteger.valueOf(++serial),
              Date.from(now.minus(VALIDITY)),
              Date.from(now.plus(VALIDITY)),
              new X500Principal(subject),
              subjectKey)
          .addExtension(extension)
          .build(new JcaContentSignerBuilder("SHA256withRSA").build(keys.getPrivate()));
    } catch (OperatorCreationException e) {
      throw new GeneralSecurityException("cannot sign the certificate of " + subject, e);
    }
  }

  private static void writePem(Path file, Object content) throws IOException {
    try (JcaPEMWriter writer = new JcaPEMWriter(Files.newBufferedWriter(file))) {
      writer.writeObject(content);
    }
  }
}
