package io.tidemark.internal.tls;

import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.SecureRandom;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * One version of an actor system's key, certificate and trusted authorities, ready for use. Each
 * version has its own {@code SSLContext}, so that a peer cannot resume a TLS session after its
 * authority has been removed.
 *
 * @param rejection why a peer with the same trusted authorities would reject the certificate when
 *     these keys were loaded, or empty if it would accept it
 */
public record TlsKeys(
    SSLContext context,
    X509Certificate certificate,
    CertificateExpiry expiry,
    Optional<String> rejection) {
  /**
   * Builds an {@code SSLContext} from the content of three PEM files.
   *
   * @param certificates the own certificate, followed by any intermediate authorities
   * @param authorities one or more trusted authorities
   * @throws IllegalArgumentException if a file is unusable
   */
  public static TlsKeys of(Pem key, Pem certificates, Pem authorities, SecureRandom random) {
    List<X509Certificate> chain = certificates.certificates();
    List<X509Certificate> trusted = authorities.certificates();
    try {
      // The stores exist only in memory, so they need no password.
      char[] password = new char[0];
      KeyStore keyStore = emptyStore();
      keyStore.setKeyEntry(
          "own", key.privateKeyOf(chain.get(0)), password, chain.toArray(X509Certificate[]::new));
      KeyManagerFactory keyManagers =
          KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
      keyManagers.init(keyStore, password);

      KeyStore trustStore = emptyStore();
      for (int i = 0; i < trusted.size(); i++) {
        trustStore.setCertificateEntry("authority-" + i, trusted.get(i));
      }
      TrustManagerFactory trustManagers =
          TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      trustManagers.init(trustStore);

      SSLContext context = SSLContext.getInstance("TLS");
      context.init(keyManagers.getKeyManagers(), trustManagers.getTrustManagers(), random);
      return new TlsKeys(
          context,
          chain.get(0),
          CertificateExpiry.of(chain, trusted),
          rejectionOf(chain, trustManagers));
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(
          "Cannot use the TLS files %s, %s and %s: %s".formatted(key, certificates, authorities, e),
          e);
    }
  }

  /**
   * Returns why the trusted authorities reject the certificate chain, or empty if they accept it.
   */
  private static Optional<String> rejectionOf(
      List<X509Certificate> chain, TrustManagerFactory trustManagers) {
    X509TrustManager manager = (X509TrustManager) trustManagers.getTrustManagers()[0];
    String keyAlgorithm = chain.get(0).getPublicKey().getAlgorithm();
    try {
      manager.checkClientTrusted(chain.toArray(X509Certificate[]::new), keyAlgorithm);
      return Optional.empty();
    } catch (CertificateException e) {
      return Optional.of(String.valueOf(e.getMessage()));
    }
  }

  private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    return store;
  }
}
