package io.tidemark.internal.kafka.common;

import io.tidemark.internal.tls.CertificateExpiry;
import io.tidemark.internal.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.config.SslConfigs;
import org.apache.kafka.common.config.types.Password;

/**
 * The key and certificate of the listener for Kafka clients. They are either in one file, which
 * Kafka's classes read themselves, or in a directory with {@code tls.key} and {@code tls.crt}, as
 * cert-manager writes it. Kafka cannot read such a directory, so it gets the files' content.
 */
public record KafkaKeystore(Path path, String password) {
  /**
   * Returns Kafka's settings for the current keys.
   *
   * @throws IllegalArgumentException if the files in the directory are unusable
   */
  public Map<String, Object> settings() {
    Map<String, Object> settings = new HashMap<>();
    if (Files.isDirectory(path)) {
      Pem chain = Pem.read(path.resolve("tls.crt"));
      byte[] key =
          Pem.read(path.resolve("tls.key")).privateKeyOf(chain.certificates().get(0)).getEncoded();
      String pkcs8 =
          "-----BEGIN PRIVATE KEY-----\n%s\n-----END PRIVATE KEY-----\n"
              .formatted(Base64.getMimeEncoder().encodeToString(key));
      settings.put(SslConfigs.SSL_KEYSTORE_TYPE_CONFIG, "PEM");
      settings.put(SslConfigs.SSL_KEYSTORE_KEY_CONFIG, new Password(pkcs8));
      settings.put(SslConfigs.SSL_KEYSTORE_CERTIFICATE_CHAIN_CONFIG, new Password(chain.text()));
      return settings;
    }
    settings.put(SslConfigs.SSL_KEYSTORE_LOCATION_CONFIG, path.toString());
    settings.put(SslConfigs.SSL_KEYSTORE_TYPE_CONFIG, storeTypeOf(path.toString()));
    if (!password.isEmpty()) {
      settings.put(SslConfigs.SSL_KEYSTORE_PASSWORD_CONFIG, new Password(password));
    }
    return settings;
  }

  /**
   * Returns Kafka's name for the format of a keystore or truststore, judging by the file's
   * extension.
   */
  static String storeTypeOf(String file) {
    return file.endsWith(".pem") || file.endsWith(".crt") ? "PEM" : "PKCS12";
  }

  /**
   * Reads when the certificate and its authorities expire.
   *
   * @throws IllegalArgumentException if a file is unusable
   */
  public CertificateExpiry readExpiry() {
    if (Files.isDirectory(path)) {
      Path caBundle = path.resolve("ca.crt");
      return CertificateExpiry.of(
          Pem.read(path.resolve("tls.crt")).certificates(),
          Files.exists(caBundle) ? Pem.read(caBundle).certificates() : List.of());
    }
    boolean isPem = storeTypeOf(path.toString()).equals("PEM");
    return CertificateExpiry.of(
        isPem ? Pem.read(path).certificates() : readPkcs12Chain(), List.of());
  }

  private List<X509Certificate> readPkcs12Chain() {
    try {
      KeyStore store = KeyStore.getInstance(path.toFile(), password.toCharArray());
      for (String alias : Collections.list(store.aliases())) {
        if (store.entryInstanceOf(alias, KeyStore.PrivateKeyEntry.class)) {
          return Stream.of(store.getCertificateChain(alias))
              .map(X509Certificate.class::cast)
              .toList();
        }
      }
    } catch (IOException | GeneralSecurityException e) {
      throw new IllegalArgumentException("Cannot read the keystore %s: %s".formatted(path, e), e);
    }
    throw new IllegalArgumentException("The keystore %s has no private key".formatted(path));
  }

  /** Returns only the path, so that the password cannot end up in a log. */
  @Override
  public String toString() {
    return path.toString();
  }
}
