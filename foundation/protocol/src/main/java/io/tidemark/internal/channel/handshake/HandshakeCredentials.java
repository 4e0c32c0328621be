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
 */
public record HandshakeCredentials(
    String selfAddress,
    SecuritySettings settings,
    @Nullable MutualTls certificates,
    ProtocolVersions versions,
    IdentityCheck identity) {
  public HandshakeCredentials withIdentity(IdentityCheck newIdentity) {
    return new HandshakeCredentials(selfAddress, settings, certificates, versions, newIdentity);
  }

  /** Returns the source of TLS keys and certificates, for code that runs only if TLS is enabled. */
  public MutualTls requireCertificates() {
    if (certificates == null) {
      throw new IllegalStateException("certificates exist only if TLS is enabled");
    }
    return certificates;
  }
}
