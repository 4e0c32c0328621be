package io.tidemark.internal.channel.handshake;

import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.security.SecuritySettings;
import org.jspecify.annotations.Nullable;

/**
 * The credentials, protocol versions and cluster identity that an actor system presents in the
 * handshake of each of Tidemark's TCP connections.
 *
 * @param selfAddress the address of this actor system
 * @param certificates the source of this side's TLS keys and certificates, or null if TLS is
 *     disabled
 * @param portToken a random value that takes the place of the shared secret on this node's port for
 *     other nodes, if there is neither a secret nor TLS. It is handed out only through Akka's
 *     remoting, so a firewall in front of Akka's port protects this port too
 */
public record HandshakeCredentials(
    String selfAddress,
    SecuritySettings settings,
    @Nullable MutualTls certificates,
    ProtocolVersions versions,
    IdentityCheck identity,
    String portToken) {

  /** Creates the credentials of a starting actor system, with a new token. */
  public HandshakeCredentials(
      String selfAddress,
      SecuritySettings settings,
      @Nullable MutualTls certificates,
      ProtocolVersions versions,
      IdentityCheck identity) {
    this(selfAddress, settings, certificates, versions, identity, SharedSecretProof.newNonce());
  }

  /** Returns whether nodes authenticate with tokens, because they have neither TLS nor a secret. */
  boolean usesPortTokens() {
    return certificates == null && settings.secret().isEmpty();
  }

  /** Describes the credentials without revealing the token. */
  @Override
  public String toString() {
    return "credentials of " + selfAddress;
  }

  public HandshakeCredentials withIdentity(IdentityCheck newIdentity) {
    return new HandshakeCredentials(
        selfAddress, settings, certificates, versions, newIdentity, portToken);
  }

  /** Returns the source of TLS keys and certificates, for code that runs only if TLS is enabled. */
  public MutualTls requireCertificates() {
    if (certificates == null) {
      throw new IllegalStateException("certificates exist only if TLS is enabled");
    }
    return certificates;
  }
}
