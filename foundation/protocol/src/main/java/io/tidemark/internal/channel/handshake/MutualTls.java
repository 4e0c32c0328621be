package io.tidemark.internal.channel.handshake;

import akka.actor.ExtendedActorSystem;
import akka.remote.artery.tcp.SSLEngineProvider;
import akka.remote.artery.tcp.SSLEngineProviderSetup;
import io.tidemark.internal.channel.socket.TlsSession;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.List;
import java.util.regex.Pattern;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Sets up mutual TLS 1.3 for Tidemark's own TCP connections. It uses the {@code SSLEngineProvider}
 * of Akka's remoting (Artery), so no separate keys have to be configured. Each new connection asks
 * the provider again, and thus picks up rotated certificates just as Artery does.
 *
 * <p>Invariant: the ports for nodes admit no peer that Artery would reject. They need not be
 * stricter either, because a peer that Artery admits can reach every actor.
 */
public final class MutualTls {
  private static final String PROVIDER = "akka.remote.artery.ssl.ssl-engine-provider";

  /** The types of alternative names in RFC 5280. */
  private static final Integer DNS_NAME = 2;

  private static final Integer IP_ADDRESS = 7;

  /** Matches IP address literals, which Java parses without a DNS lookup that could block. */
  private static final Pattern IP_LITERAL =
      Pattern.compile(
          "((25[0-5]|2[0-4]\\d|1?\\d?\\d)(\\.(?!$)|$)){4}|\\[?[0-9a-fA-F]*:[0-9a-fA-F:.]+]?");

  private final SSLEngineProvider provider;

  /** Whether the provider makes Artery compare a peer's certificate with its host name. */
  private final boolean verifiesHosts;

  public MutualTls(ExtendedActorSystem system) {
    this.provider =
        system
            .settings()
            .setup()
            .get(SSLEngineProviderSetup.class)
            .map(setup -> setup.sslEngineProvider().apply(system))
            .orElseGet(() -> loadConfiguredProvider(system));
    // Create one engine now, so that unreadable keys fail the startup instead of each connection.
    String hostCheck =
        provider
            .createClientSSLEngine("", 0)
            .getSSLParameters()
            .getEndpointIdentificationAlgorithm();
    this.verifiesHosts = hostCheck != null && !hostCheck.isEmpty();
  }

  private static SSLEngineProvider loadConfiguredProvider(ExtendedActorSystem system) {
    String name = system.settings().config().getString(PROVIDER);
    try {
      return Class.forName(name, true, system.dynamicAccess().classLoader())
          .asSubclass(SSLEngineProvider.class)
          .getConstructor(akka.actor.ActorSystem.class)
          .newInstance(system);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException(PROVIDER + " is " + name + ", which cannot be created", e);
    }
  }

  public TlsSession newClientSession(InetSocketAddress peer) {
    return new TlsSession(
        () ->
            restrictToTls13(provider.createClientSSLEngine(peer.getHostString(), peer.getPort())));
  }

  TlsSession newServerSession(InetSocketAddress peer) {
    return new TlsSession(
        () -> restrictToTls13(newServerEngine(peer.getHostString(), peer.getPort())));
  }

  /**
   * Creates the proxy's client session to Artery, with the TLS versions and ciphers that are
   * configured for Artery.
   */
  public TlsSession newArteryClientSession(String host, int port) {
    return new TlsSession(() -> provider.createClientSSLEngine(host, port));
  }

  /**
   * Creates the session for a connection that the proxy in front of Artery has accepted, with the
   * TLS versions and ciphers that are configured for Artery.
   */
  public TlsSession newArteryServerSession(String host, int port) {
    return new TlsSession(() -> newServerEngine(host, port));
  }

  /** Creates a server's engine that requires a certificate from the client. */
  private SSLEngine newServerEngine(String host, int port) {
    SSLEngine engine = provider.createServerSSLEngine(host, port);
    engine.setNeedClientAuth(true);
    return engine;
  }

  private static SSLEngine restrictToTls13(SSLEngine engine) {
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setProtocols(new String[] {"TLSv1.3"});
    parameters.setCipherSuites(new String[] {"TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384"});
    // Tidemark's handshake checks host names itself, because a client's certificate has none.
    parameters.setEndpointIdentificationAlgorithm("");
    engine.setSSLParameters(parameters);
    return engine;
  }

  /** Returns the subject of the peer's certificate, such as {@code CN=billing,O=Shop}. */
  static String subjectOf(SSLSession session) {
    return peerCertificateOf(session).getSubjectX500Principal().getName();
  }

  /**
   * Checks the peer of a connection between nodes. Its certificate must name its host only if
   * Artery verifies host names too, because a node may have just an IP address that changes with
   * each start, which a certificate cannot name in advance.
   */
  void checkPeerNode(SSLSession session, String host, boolean isOutgoing) {
    checkIsNode(session, host, isOutgoing);
    if (verifiesHosts) {
      checkHost(session, host);
    }
  }

  /**
   * Checks that Artery would accept the peer's certificate as that of a node.
   *
   * @param isOutgoing whether this side has opened the connection
   * @throws IllegalArgumentException if Artery would reject the certificate
   */
  public void checkIsNode(SSLSession session, String host, boolean isOutgoing) {
    scala.Option<Throwable> rejection =
        isOutgoing
            ? provider.verifyClientSession(host, session)
            : provider.verifyServerSession(host, session);
    if (rejection.isDefined()) {
      throw new IllegalArgumentException(
          "the certificate of %s is not that of a node: %s"
              .formatted(subjectOf(session), rejection.get().getMessage()));
    }
  }

  /** Checks that the peer's certificate has the host among its alternative names. */
  static void checkHost(SSLSession session, String host) {
    try {
      Collection<List<?>> names = peerCertificateOf(session).getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        if (matchesHost(name.get(0), name.get(1).toString(), host)) {
          return;
        }
      }
    } catch (CertificateParsingException | UnknownHostException e) {
      throw new IllegalArgumentException("cannot compare a certificate with " + host + ": " + e, e);
    }
    throw new IllegalArgumentException(
        "the certificate of %s is not for %s; add this host to its subject alternative names"
            .formatted(subjectOf(session), host));
  }

  /**
   * Returns whether a subject alternative name covers the host. A wildcard stands for exactly one
   * label of a DNS name.
   *
   * @param type the name's type, as numbered in RFC 5280
   */
  public static boolean matchesHost(Object type, String name, String host)
      throws UnknownHostException {
    if (IP_LITERAL.matcher(host).matches()) {
      return type.equals(IP_ADDRESS)
          && InetAddress.getByName(name).equals(InetAddress.getByName(host));
    }
    int dot = host.indexOf('.');
    return type.equals(DNS_NAME)
        && (name.equalsIgnoreCase(host)
            || (dot > 0 && name.equalsIgnoreCase("*" + host.substring(dot))));
  }

  private static X509Certificate peerCertificateOf(SSLSession session) {
    try {
      return (X509Certificate) session.getPeerCertificates()[0];
    } catch (SSLPeerUnverifiedException e) {
      throw new IllegalArgumentException("the other side has no certificate", e);
    }
  }
}
