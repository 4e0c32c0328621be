package io.tidemark.internal.channel.handshake;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.channel.socket.ActorRefTable;
import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.PortListener;
import io.tidemark.internal.protocol.NodeIdentity;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Performs the handshake for the side that accepts one of Tidemark's own TCP connections. It agrees
 * on a protocol version and authenticates the peer by its TLS certificate or by a shared secret, if
 * either is configured. Otherwise a node has to prove that it knows this port's token. Nodes of
 * other clusters get no connection for records. The result is a client's principal or a node's
 * address.
 */
public final class ServerHandshake implements FramedConnection.Handler {
  /** The principal of a client when the node does not authenticate, as in Kafka. */
  private static final String ANONYMOUS = "ANONYMOUS";

  private final FramedConnection connection;
  private final HandshakeCredentials credentials;
  private final PortKind port;
  private final Consumer<String> onAuthenticated;
  private @Nullable SharedSecretProof proof;
  private @Nullable NodeIdentity peerIdentity;

  /**
   * Creates the handshake for a connection that has just been accepted.
   *
   * @param onAuthenticated receives the node's address or the client's principal if the handshake
   *     succeeds
   */
  ServerHandshake(
      FramedConnection connection,
      HandshakeCredentials credentials,
      PortKind port,
      Consumer<String> onAuthenticated) {
    this.connection = connection;
    this.credentials = credentials;
    this.port = port;
    this.onAuthenticated = onAuthenticated;
  }

  /** Returns the setup with which a listener runs this handshake on each accepted connection. */
  public static PortListener.Protocol protocol(HandshakeCredentials credentials, PortKind port) {
    return new PortListener.Protocol(
        peerAddress ->
            credentials.certificates() == null
                ? null
                : credentials.certificates().newServerSession(peerAddress),
        (connection, onAuthenticated) ->
            new ServerHandshake(connection, credentials, port, onAuthenticated));
  }

  @Override
  public void handleFrame(byte kind, ByteBuffer body) {
    if (kind == FrameFormat.HELLO && proof == null) {
      handleHello(FrameFormat.decodeHello(body));
    } else if (kind == FrameFormat.RESPONSE && proof != null) {
      if (port == PortKind.DATA
          && credentials.usesPortTokens()
          && !proof.matches(kind, body.duplicate())) {
        // This is no fault. After each restart, the peers first try the previous process's token.
        connection.close("the peer does not know this port's token");
        return;
      }
      proof.verify(kind, body);
      completeHandshake(proof.hello().from(), proof.compute(FrameFormat.WELCOME));
    } else {
      throw new IllegalArgumentException("the connection did not begin with a greeting");
    }
  }

  /**
   * Handles the peer's first frame, and agrees on a protocol version. Then completes the handshake,
   * unless the peer must first prove that it knows the shared secret.
   */
  private void handleHello(FrameFormat.Hello hello) {
    // Check the intended receiver, because the caller may expect a node that used this port before.
    boolean isForOtherNode = !hello.to().isEmpty() && !hello.to().equals(credentials.selfAddress());
    boolean isForThisPort =
        ConnectionKind.named(hello.kind()).filter(it -> it.port() == port).isPresent();
    if (!isForThisPort || isForOtherNode) {
      throw new IllegalArgumentException(
          "the greeting is for a %s connection to '%s'".formatted(hello.kind(), hello.to()));
    }
    if (hello.versions().highest() > credentials.versions().highest()
        || hello.versions().highest() < credentials.versions().lowest()) {
      connection.send(FrameFormat.encodeVersions(credentials.versions()));
    }
    connection.setProtocolVersion(credentials.versions().negotiate(hello.versions()));
    connection.setKind(hello.kind());
    peerIdentity = hello.identity();
    if (connection.tls() != null) {
      completeHandshake(authenticateByCertificate(hello, connection.tls().session()), new byte[0]);
    } else if (port == PortKind.CLIENT && credentials.settings().secret().isEmpty()) {
      completeHandshake(ANONYMOUS, new byte[0]);
    } else {
      proof = new SharedSecretProof(secretOf(hello.from()), hello, SharedSecretProof.newNonce());
      connection.send(FrameFormat.of(FrameFormat.CHALLENGE, proof.challenge().getBytes(UTF_8)));
    }
  }

  /**
   * Returns the name of a peer that uses TLS. For a client, that is the subject of its certificate.
   * For a node, it is the address that the node has sent, once its certificate has been checked.
   */
  private String authenticateByCertificate(FrameFormat.Hello hello, SSLSession session) {
    if (port == PortKind.CLIENT) {
      return MutualTls.subjectOf(session);
    }
    String host = ActorRefTable.parseAddress(hello.from()).getHost().orElseThrow();
    credentials.requireCertificates().checkPeerNode(session, host, false);
    return hello.from();
  }

  /**
   * Returns the secret that the peer must prove. An unknown user gets a random secret instead of an
   * early rejection, so that nobody can find out which users exist.
   */
  private String secretOf(String peerName) {
    if (port == PortKind.CLIENT) {
      return credentials.settings().users().getOrDefault(peerName, SharedSecretProof.newNonce());
    }
    return credentials.usesPortTokens() ? credentials.portToken() : credentials.settings().secret();
  }

  /**
   * Completes the handshake with an authenticated peer, unless it is a node of another cluster.
   *
   * @param ownProof this side's proof of the shared secret, or an empty array if there is no secret
   */
  private void completeHandshake(String peerName, byte[] ownProof) {
    // Check the cluster identity only for nodes. A client does this check on its side, so that its
    // errors can give the reason.
    if (connection.kind().equals(ConnectionKind.RECORDS.toString())
        && !connection.admitPeer(peerIdentity, credentials.identity())) {
      return;
    }
    if (peerIdentity != null) {
      NodeIdentity self = credentials.identity().self();
      connection.send(
          FrameFormat.of(
              FrameFormat.IDENTITY, (port == PortKind.CLIENT ? self.forClient() : self).encode()));
    }
    connection.send(FrameFormat.of(FrameFormat.WELCOME, ownProof));
    connection.setPeerIdentity(peerIdentity);
    onAuthenticated.accept(peerName);
  }
}
