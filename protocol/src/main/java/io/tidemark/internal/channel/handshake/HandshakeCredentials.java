package io.tidemark.internal.channel.handshake;

import io.tidemark.internal.channel.socket.ProtocolVersions;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.security.SecuritySettings;

/**
 * What an actor system needs to greet others.
 *
 * @param self its address
 * @param certificates null without TLS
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
