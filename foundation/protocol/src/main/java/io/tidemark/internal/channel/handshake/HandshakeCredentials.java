package io.tidemark.internal.channel.handshake;

import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.security.SecuritySettings;

/**
 * The credentials, protocol versions and cluster identity that an actor system presents in the
 * handshake of each of Tidemark's TCP connections.
 *
 * @param self the address of this actor system
 * @param certificates the source of this side's TLS keys and certificates, or null if TLS is
 *     disabled
 */
public record HandshakeCredentials(
    String self,
    SecuritySettings settings,
    MutualTls certificates,
    ProtocolVersions versions,
    IdentityCheck identity) {
  public HandshakeCredentials with(IdentityCheck other) {
    return new HandshakeCredentials(self, settings, certificates, versions, other);
  }
}
