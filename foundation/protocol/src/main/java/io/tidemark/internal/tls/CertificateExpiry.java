package io.tidemark.internal.tls;

import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * When the certificate of a port expires, and when the first of the authorities expires that vouch
 * for that certificate.
 *
 * @param authority empty if the files contain none of these authorities
 */
public record CertificateExpiry(Instant own, Optional<Instant> authority) {
  /**
   * Determines when a certificate and its authorities expire. Trusted authorities that have not
   * signed the chain do not count, so that an old authority that is left in a bundle raises no
   * alert. If the root was renewed with the same key, its latest certificate counts.
   *
   * @param chain the port's certificate, followed by the intermediate authorities
   */
  public static CertificateExpiry of(List<X509Certificate> chain, List<X509Certificate> trusted) {
    Stream<Instant> intermediates = chain.stream().skip(1).map(CertificateExpiry::expiryOf);
    Stream<Instant> roots = earliestAuthorityExpiry(chain.get(chain.size() - 1), trusted).stream();
    return new CertificateExpiry(
        expiryOf(chain.get(0)), Stream.concat(intermediates, roots).min(Comparator.naturalOrder()));
  }

  /**
   * Returns the earliest expiry among the trusted authorities that vouch for a certificate, or
   * empty if none has signed it. It follows the issuers up to the root, because the bundle may also
   * contain intermediate authorities.
   */
  private static Optional<Instant> earliestAuthorityExpiry(
      X509Certificate certificate, List<X509Certificate> trusted) {
    List<X509Certificate> issuers =
        trusted.stream().filter(it -> hasSigned(it, certificate)).toList();
    // Removing the issuers ends the recursion at a root, which has signed itself.
    List<X509Certificate> others = trusted.stream().filter(it -> !issuers.contains(it)).toList();
    return issuers.stream()
        .max(Comparator.comparing(CertificateExpiry::expiryOf))
        .map(
            issuer ->
                earliestAuthorityExpiry(issuer, others)
                    .filter(expiryOf(issuer)::isAfter)
                    .orElse(expiryOf(issuer)));
  }

  private static boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
    if (!issuer.getSubjectX500Principal().equals(certificate.getIssuerX500Principal())) {
      return false;
    }
    try {
      certificate.verify(issuer.getPublicKey());
      return true;
    } catch (GeneralSecurityException otherKey) {
      return false;
    }
  }

  private static Instant expiryOf(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }
}
