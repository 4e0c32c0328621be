package io.tidemark.internal.channel.handshake;

import org.jspecify.annotations.Nullable;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidemark.internal.channel.socket.FrameFormat;
import io.tidemark.internal.channel.socket.FramedConnection;
import io.tidemark.internal.channel.socket.TlsSession;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.security.SecuritySettings;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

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
  private final Consumer<FramedConnection> opened;
  private final String secret;
  private final FrameFormat.Hello hello;
  private final IdentityCheck identity;
  private @Nullable NodeIdentity peer;
  private @Nullable SharedSecretProof proof;
  private boolean greeted;

  public ClientHandshake(
      FramedConnection connection,
      HandshakeCredentials own,
      ConnectionTarget target,
      Consumer<FramedConnection> opened) {
    boolean isClient = target.port() == PortKind.CLIENT;
    SecuritySettings.Login login = own.settings().login();
    this.connection = connection;
    this.credentials = own;
    this.target = target;
    this.identity = own.identity();
    this.opened = opened;
    this.secret = isClient ? login.secret() : own.settings().secret();
    this.hello =
        new FrameFormat.Hello(
            target.port().toString(),
            isClient ? login.user() : own.self(),
            target.node(),
            secret.isEmpty() ? "" : SharedSecretProof.nonce(),
            own.versions(),
            identity.self());
    connection.speaks(own.versions().highest());
  }

  /** Sends the first frame of the handshake as soon as the connection is ready. With TLS, checks the server's certificate first. */
  @Override
  public void progressed() {
    TlsSession tls = connection.tls();
    if (greeted || (tls != null && !tls.isEstablished())) {
      return;
    }
    if (tls != null) {
      String host = target.address().getHostString();
      if (target.port() == PortKind.CLIENT) {
        MutualTls.checkHost(tls.session(), host);
      } else {
        credentials.requireCertificates().checkPeerNode(tls.session(), host, true);
      }
    }
    greeted = true;
    connection.send(FrameFormat.hello(hello));
  }

  @Override
  public void received(byte kind, ByteBuffer body) {
    if (kind == FrameFormat.VERSIONS && greeted && proof == null) {
      connection.speaks(hello.versions().agreeWith(FrameFormat.decodeVersions(body)));
    } else if (kind == FrameFormat.CHALLENGE && proof == null) {
      if (secret.isEmpty()) {
        throw new IllegalArgumentException(
            "the node wants a secret; set tidemark.security."
                + (target.port() == PortKind.CLIENT ? "login" : "secret"));
      }
      proof = new SharedSecretProof(secret, hello, UTF_8.decode(body).toString());
      connection.send(FrameFormat.of(FrameFormat.RESPONSE, proof.bytes(FrameFormat.RESPONSE)));
    } else if (kind == FrameFormat.IDENTITY && greeted && peer == null) {
      peer = NodeIdentity.decode(body);
    } else if (kind == FrameFormat.WELCOME && greeted) {
      if (proof != null) {
        proof.check(kind, body);
      } else if (!secret.isEmpty()) {
// Otherwise an impostor could avoid proving the secret by sending no challenge.
        throw new IllegalArgumentException("the node has no secret, but this side has one");
      }
      if (connection.admit(peer, identity)) {
        opened.accept(connection);
      }
    } else {
      throw new IllegalArgumentException("a frame of kind " + kind + " is no part of a greeting");
    }
  }
}
