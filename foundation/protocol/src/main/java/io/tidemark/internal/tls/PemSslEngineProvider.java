package io.tidemark.internal.tls;

import akka.actor.ActorSystem;
import akka.remote.artery.tcp.SSLEngineProvider;
import com.typesafe.config.Config;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import scala.Option;

/**
 * Provides mutual TLS from PEM files to Akka's remoting and to Tidemark's own ports. It replaces
 * Akka's {@code RotatingKeysSSLEngineProvider} and reads the same settings. That provider uses only
 * the first certificate of each file and only RSA keys, so it supports neither intermediate
 * authorities nor the bundle of authorities that a rotation needs.
 *
 * <p>Invariant: a peer counts as a node only if a trusted authority vouches for its certificate,
 * and that certificate shares a name with ours, as in Akka's provider. The names of a certificate
 * are its common name and its DNS names. This keeps out clients, which have the same authority.
 */
public final class PemSslEngineProvider implements SSLEngineProvider {
  /** The type of an alternative name in RFC 5280. */
  private static final Integer DNS_NAME = 2;

  private final TlsFileWatcher fileWatcher;
  private final String protocol;
  private final String[] cipherSuites;

  /** Creates the provider from the actor system's settings. Akka calls this by reflection. */
  public PemSslEngineProvider(ActorSystem system) {
    Config config = system.settings().config().getConfig(TlsFileWatcher.SETTINGS);
    this.fileWatcher = TlsFileWatcher.get(system);
    this.protocol = config.getString("protocol");
    // A cipher suite of TLS 1.2 names the type of the key, and Akka's default names only RSA.
    this.cipherSuites =
        config.getStringList("enabled-algorithms").stream()
            .flatMap(suite -> Stream.of(suite, suite.replace("_ECDHE_RSA_", "_ECDHE_ECDSA_")))
            .distinct()
            .toArray(String[]::new);
  }

  @Override
  public SSLEngine createServerSSLEngine(String host, int port) {
    SSLEngine engine = createEngine(host, port, false);
    engine.setNeedClientAuth(true);
    return engine;
  }

  @Override
  public SSLEngine createClientSSLEngine(String host, int port) {
    return createEngine(host, port, true);
  }

  private SSLEngine createEngine(String host, int port, boolean isClient) {
    SSLEngine engine = fileWatcher.keys().context().createSSLEngine(host, port);
    engine.setUseClientMode(isClient);
    engine.setEnabledProtocols(new String[] {protocol});
    engine.setEnabledCipherSuites(cipherSuites);
    return engine;
  }

  @Override
  public Option<Throwable> verifyClientSession(String host, SSLSession session) {
    return verifyIsNode(session);
  }

  @Override
  public Option<Throwable> verifyServerSession(String host, SSLSession session) {
    return verifyIsNode(session);
  }

  /** Returns an error unless the peer's certificate shares a name with this node's certificate. */
  private Option<Throwable> verifyIsNode(SSLSession session) {
    try {
      Set<String> ownNames = namesOf(fileWatcher.keys().certificate());
      Set<String> peerNames = namesOf((X509Certificate) session.getPeerCertificates()[0]);
      if (!Collections.disjoint(ownNames, peerNames)) {
        return Option.empty();
      }
      return Option.apply(
          new IllegalArgumentException(
              "its names %s include none of this node's names %s. Give the certificates of all nodes a common name or a DNS name in common"
                  .formatted(peerNames, ownNames)));
    } catch (SSLPeerUnverifiedException | GeneralSecurityException | InvalidNameException e) {
      return Option.apply(e);
    }
  }

  /** Returns the certificate's common name and its DNS names. */
  private static Set<String> namesOf(X509Certificate certificate)
      throws GeneralSecurityException, InvalidNameException {
    Set<String> names = new TreeSet<>();
    new LdapName(certificate.getSubjectX500Principal().getName())
        .getRdns().stream()
            .filter(part -> part.getType().equalsIgnoreCase("CN"))
            .findFirst()
            .ifPresent(part -> names.add(part.getValue().toString()));
    Collection<List<?>> alternatives = certificate.getSubjectAlternativeNames();
    if (alternatives != null) {
      alternatives.stream()
          .filter(name -> name.get(0).equals(DNS_NAME))
          .forEach(name -> names.add(name.get(1).toString()));
    }
    return names;
  }
}
