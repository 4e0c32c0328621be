package io.tidemark.cli.local;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.HexFormat;
import java.util.Map;
import java.util.stream.Stream;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.security.auth.x500.X500Principal;

/** Issues certificates for a cluster that lives for one run. Its own key stays in memory. */
public final class CertificateAuthority {
  private static final int SEQUENCE = 0x30;
  private static final byte[] VERSION_3 = hex("a003020102");
  private static final byte[] SHA256_WITH_RSA = hex("300d06092a864886f70d01010b0500");
  private static final byte[] IS_AUTHORITY = hex("300f0603551d130101ff040530030101ff");
  private static final byte[] ALTERNATIVE_NAMES = hex("0603551d11");
  private static final String NAME = "CN=Tidemark test authority";
  private static final Duration VALIDITY = Duration.ofDays(1);

  private final KeyPair keys = newKeys();
  private final byte[] certificate;
  private long serial;

  public CertificateAuthority() throws GeneralSecurityException {
    this.certificate = sign(NAME, keys, IS_AUTHORITY);
  }

  /**
   * Writes {@code tls.key}, {@code tls.crt} and {@code ca.crt}. Earlier ones are replaced in one
   * step, because the path is a symbolic link to their directory.
   *
   * @param address the IP address for which it is valid
   * @return the certificate's serial number
   */
  public long issue(Path link, String subject, String address)
      throws IOException, GeneralSecurityException {
    KeyPair own = newKeys();
    byte[] names = der(SEQUENCE, der(0x87, InetAddress.getByName(address).getAddress()));
    Path dir = Files.createTempDirectory(link.toAbsolutePath().getParent(), "keys");
    write(dir.resolve("tls.key"), "PRIVATE KEY", own.getPrivate().getEncoded());
    write(
        dir.resolve("tls.crt"),
        "CERTIFICATE",
        sign(subject, own, der(SEQUENCE, ALTERNATIVE_NAMES, der(0x04, names))));
    write(dir.resolve("ca.crt"), "CERTIFICATE", certificate);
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
    PrivateKey key =
        KeyFactory.getInstance("RSA")
            .generatePrivate(new PKCS8EncodedKeySpec(read(link.resolve("tls.key"))));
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
    return CertificateFactory.getInstance("X.509")
        .generateCertificate(new ByteArrayInputStream(read(file)));
  }

  private static byte[] read(Path file) throws IOException {
    return Base64.getMimeDecoder().decode(Files.readString(file).replaceAll("-----.*", ""));
  }

  private static KeyPair newKeys() throws GeneralSecurityException {
    KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
    generator.initialize(2_048);
    return generator.generateKeyPair();
  }

  /** RFC 5280, section 4.1. The JDK has no public API for it. */
  private byte[] sign(String subject, KeyPair subjectKeys, byte[] extension)
      throws GeneralSecurityException {
    Instant now = Instant.now();
    byte[] content =
        der(
            SEQUENCE,
            VERSION_3,
            der(0x02, BigInteger.valueOf(++serial).toByteArray()),
            SHA256_WITH_RSA,
            new X500Principal(NAME).getEncoded(),
            der(SEQUENCE, time(now.minus(VALIDITY)), time(now.plus(VALIDITY))),
            new X500Principal(subject).getEncoded(),
            subjectKeys.getPublic().getEncoded(),
            der(0xa3, der(SEQUENCE, extension)));
    Signature signature = Signature.getInstance("SHA256withRSA");
    signature.initSign(keys.getPrivate());
    signature.update(content);
    return der(SEQUENCE, content, SHA256_WITH_RSA, der(0x03, new byte[1], signature.sign()));
  }

  private static byte[] time(Instant at) {
    return der(
        0x17,
        DateTimeFormatter.ofPattern("yyMMddHHmmss'Z'")
            .format(at.atOffset(ZoneOffset.UTC))
            .getBytes(UTF_8));
  }

  /** An element of ASN.1, of less than 64 KiB. */
  private static byte[] der(int tag, byte[]... parts) {
    int length = Stream.of(parts).mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    if (length > 0xff) {
      out.write(0x82);
      out.write(length >> 8);
    } else if (length > 0x7f) {
      out.write(0x81);
    }
    out.write(length);
    Stream.of(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  private static void write(Path file, String label, byte[] content) throws IOException {
    String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(content);
    Files.writeString(file, "-----BEGIN %s-----\n%s\n-----END %1$s-----\n".formatted(label, lines));
  }
}
