package io.tidemark.channel;

import io.tidemark.security.SecuritySettings;

/**
 * What an actor system needs to greet others.
 *
 * @param self its address
 * @param certificates null without TLS
 */
record Credentials(
    String self, SecuritySettings settings, Certificates certificates, ProtocolVersions versions) {
  Credentials(String self, SecuritySettings settings, Certificates certificates) {
    this(self, settings, certificates, ProtocolVersions.CURRENT);
  }
}
