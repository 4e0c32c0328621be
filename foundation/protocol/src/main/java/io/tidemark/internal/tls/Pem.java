package io.tidemark.internal.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The content of a PEM file with certificates or a private key. Java itself reads private keys only
 * in the format PKCS#8, but cert-manager by default writes RSA keys as PKCS#1 and elliptic-curve
 * keys as SEC 1, so this class converts those.
 *
 * <p>All methods throw an {@link IllegalArgumentException} that names the file if they fail.
 */
public record Pem(Path file, String text) {
  private static final int MAX_BYTES = 4 << 20;
  private static final Pattern CERTIFICATE =
      Pattern.compile("-----BEGIN CERTIFICATE-----([^-]*)(-----END CERTIFICATE-----)?");
  private static final Pattern PRIVATE_KEY =
      Pattern.compile("-----BEGIN (RSA |EC )?PRIVATE KEY-----([^-]*)-----END");

  // The tags of the DER encoding.
  private static final byte SEQUENCE = 0x30;
  private static final byte OCTET_STRING = 0x04;
  private static final byte[] VERSION_0 = {0x02, 1, 0};

  public static Pem read(Path file) {
    try (InputStream in = Files.newInputStream(file)) {
      return new Pem(file, new String(in.readNBytes(MAX_BYTES), ISO_8859_1));
    } catch (IOException e) {
      throw new IllegalArgumentException("Cannot read the TLS file %s: %s".formatted(file, e), e);
    }
  }

  /** Returns all certificates in the file's order. There is at least one. */
  public List<X509Certificate> certificates() {
    List<X509Certificate> certificates = new ArrayList<>();
    for (Matcher block = CERTIFICATE.matcher(text); block.find(); ) {
      // A file that is still being written must not pass for a shorter chain or bundle.
      if (block.group(2) == null) {
        throw unusableFileError("a certificate in it is incomplete", null);
      }
      try {
        InputStream der = new ByteArrayInputStream(Base64.getMimeDecoder().decode(block.group(1)));
        certificates.add(
            (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(der));
      } catch (GeneralSecurityException | IllegalArgumentException e) {
        throw unusableFileError("a certificate in it is malformed: " + e.getMessage(), e);
      }
    }
    if (certificates.isEmpty()) {
      throw unusableFileError("it has no line 'BEGIN CERTIFICATE'", null);
    }
    return List.copyOf(certificates);
  }

  /** Returns the file's private key, after checking that it belongs to the certificate. */
  public PrivateKey privateKeyOf(X509Certificate certificate) {
    Matcher block = PRIVATE_KEY.matcher(text);
    if (!block.find()) {
      throw unusableFileError(
          "it has no unencrypted private key in the format PKCS#8, PKCS#1 or SEC 1", null);
    }
    String mismatch =
        "its key does not belong to the certificate with the serial number %s. Replace both files together"
            .formatted(certificate.getSerialNumber().toString(16));
    PublicKey publicKey = certificate.getPublicKey();
    try {
      byte[] der = Base64.getMimeDecoder().decode(block.group(2));
      boolean isPkcs8 = block.group(1) == null;
      PrivateKey key =
          KeyFactory.getInstance(publicKey.getAlgorithm())
              .generatePrivate(new PKCS8EncodedKeySpec(isPkcs8 ? der : toPkcs8(der, publicKey)));
      if (isKeyPair(key, publicKey)) {
        return key;
      }
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw unusableFileError(mismatch, e);
    }
    throw unusableFileError(mismatch, null);
  }

  /**
   * Wraps a key of PKCS#1 or SEC 1 in PKCS#8, which adds only a version and the identifier of the
   * algorithm. That identifier is also the first element of the encoded public key.
   */
  private static byte[] toPkcs8(byte[] key, PublicKey publicKey) {
    ByteBuffer encoded = ByteBuffer.wrap(publicKey.getEncoded());
    readDerHeader(encoded);
    int start = encoded.position();
    int length = readDerHeader(encoded);
    byte[] algorithm =
        Arrays.copyOfRange(publicKey.getEncoded(), start, encoded.position() + length);
    return encodeDerElement(SEQUENCE, VERSION_0, algorithm, encodeDerElement(OCTET_STRING, key));
  }

  /** Reads the tag and the length of a DER element, and returns the length. */
  private static int readDerHeader(ByteBuffer der) {
    der.get();
    int firstByte = Byte.toUnsignedInt(der.get());
    if (firstByte < 0x80) {
      return firstByte;
    }
    int length = 0;
    for (int i = 0; i < firstByte - 0x80; i++) {
      length = (length << 8) | Byte.toUnsignedInt(der.get());
    }
    return length;
  }

  /** Encodes a DER element with this tag, whose content is the concatenation of the parts. */
  private static byte[] encodeDerElement(byte tag, byte[]... parts) {
    int length = Arrays.stream(parts).mapToInt(part -> part.length).sum();
    ByteBuffer der = ByteBuffer.allocate(4 + length).put(tag);
    if (length < 0x80) {
      der.put((byte) length);
    } else if (length < 0x100) {
      der.put((byte) 0x81).put((byte) length);
    } else {
      der.put((byte) 0x82).putShort((short) length);
    }
    Arrays.stream(parts).forEach(der::put);
    byte[] bytes = new byte[der.position()];
    der.flip().get(bytes);
    return bytes;
  }

  /** Returns whether two keys belong together, by signing and verifying a test message. */
  private static boolean isKeyPair(PrivateKey key, PublicKey publicKey)
      throws GeneralSecurityException {
    Signature signature =
        Signature.getInstance(
            switch (publicKey.getAlgorithm()) {
              case "RSA" -> "SHA256withRSA";
              case "EC" -> "SHA256withECDSA";
              default -> publicKey.getAlgorithm();
            });
    byte[] message = {1};
    signature.initSign(key);
    signature.update(message);
    byte[] signed = signature.sign();
    signature.initVerify(publicKey);
    signature.update(message);
    return signature.verify(signed);
  }

  private IllegalArgumentException unusableFileError(String reason, @Nullable Exception cause) {
    return new IllegalArgumentException(
        "Cannot use the TLS file %s, because %s".formatted(file, reason), cause);
  }

  /** Returns only the file's path, because the content may be a private key. */
  @Override
  public String toString() {
    return file.toString();
  }
}
