package io.tidemark.internal.channel.handshake;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.TlsSession;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.security.SecuritySettings;
import java.nio.ByteBuffer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Performs the handshake for the side that opens one of Tidemark's own TCP connections. That side
 * may be a client or a node.
 *
 * <p>It agrees on a protocol version, authenticates with TLS or a shared secret if either is
 * configured, and checks that the peer belongs to the expected cluster. The connection is handed
 * over for requests only after all of these have succeeded.
 */
public final class ClientHandshake implements FramedConnection.Handler {
  private final FramedConnection connection;
  private final HandshakeCredentials credentials;
  private final ConnectionTarget target;
  private final Consumer<FramedConnection> onAuthenticated;
  private final String secret;
  private final FrameFormat.Hello hello;
  private final IdentityCheck identity;
  private @Nullable NodeIdentity peerIdentity;
  private @Nullable SharedSecretProof proof;
  private boolean helloSent;

  public ClientHandshake(
      FramedConnection connection,
      HandshakeCredentials credentials,
      ConnectionTarget target,
      Consumer<FramedConnection> onAuthenticated) {
    boolean isClient = target.kind() == ConnectionKind.CLIENT;
    SecuritySettings.Login login = credentials.settings().login();
    this.connection = connection;
    this.credentials = credentials;
    this.target = target;
    this.identity = credentials.identity();
    this.onAuthenticated = onAuthenticated;
    this.secret = isClient ? login.secret() : secretOfNodes(credentials, target);
    this.hello =
        new FrameFormat.Hello(
            target.kind().toString(),
            isClient ? login.user() : credentials.selfAddress(),
            target.node(),
            secret.isEmpty() ? "" : SharedSecretProof.newNonce(),
            credentials.versions(),
            target.kind() == ConnectionKind.CONTROL ? null : identity.self());
    connection.setProtocolVersion(credentials.versions().highest());
  }

  private static String secretOfNodes(HandshakeCredentials credentials, ConnectionTarget target) {
    if (!credentials.usesPortTokens()) {
      return credentials.settings().secret();
    }
    // Without a token, the attempt only shows whether the port is open. A value that a stranger
    // could guess would let that stranger pose as the node.
    return target.portToken().isEmpty() ? SharedSecretProof.newNonce() : target.portToken();
  }

  /**
   * Sends the first frame of the handshake as soon as the connection is ready. With TLS, checks the
   * server's certificate first.
   */
  @Override
  public void handleProgress() {
    TlsSession tls = connection.tls();
    if (helloSent || (tls != null && !tls.isEstablished())) {
      return;
    }
    if (tls != null) {
      String host = target.address().getHostString();
      if (target.kind() == ConnectionKind.CLIENT) {
        MutualTls.checkHost(tls.session(), host);
      } else {
        credentials.requireCertificates().checkPeerNode(tls.session(), host, true);
      }
    }
    helloSent = true;
    connection.send(FrameFormat.encodeHello(hello));
  }

  @Override
  public void handleFrame(byte kind, ByteBuffer body) {
    if (kind == FrameFormat.VERSIONS && helloSent && proof == null) {
      connection.setProtocolVersion(hello.versions().negotiate(FrameFormat.decodeVersions(body)));
    } else if (kind == FrameFormat.CHALLENGE && proof == null) {
      if (secret.isEmpty()) {
        throw new IllegalArgumentException("the node wants a secret; set tidemark.security.login");
      }
      proof = new SharedSecretProof(secret, hello, UTF_8.decode(body).toString());
      connection.send(FrameFormat.of(FrameFormat.RESPONSE, proof.compute(FrameFormat.RESPONSE)));
    } else if (kind == FrameFormat.IDENTITY && helloSent && peerIdentity == null) {
      peerIdentity = NodeIdentity.decode(body);
    } else if (kind == FrameFormat.WELCOME && helloSent) {
      if (proof != null) {
        proof.verify(kind, body);
      } else if (!secret.isEmpty()) {
        // Otherwise an impostor could avoid proving the secret by sending no challenge.
        throw new IllegalArgumentException("the node has no secret, but this side has one");
      }
      if (target.kind() == ConnectionKind.CONTROL || connection.admitPeer(peerIdentity, identity)) {
        onAuthenticated.accept(connection);
      }
    } else {
      throw new IllegalArgumentException("a frame of kind " + kind + " is no part of a greeting");
    }
  }
}
