package io.tidemark.internal.kafka.common;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.security.authenticator.CredentialCache;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.jspecify.annotations.Nullable;

/**
 * Supplies Kafka's SASL/SCRAM server code with the credentials of a user who logs in. Users that
 * are defined in the node's setting {@code tidemark.kafka.users} take precedence. All others are
 * looked up in the current cluster metadata, so changes made with Kafka's admin API apply without a
 * restart.
 */
final class ScramUsers extends CredentialCache {
  private final Map<String, Cache<ScramCredential>> byMechanism = new HashMap<>();

  ScramUsers(Map<String, String> passwords, Supplier<MetadataImage> metadata) {
    for (ScramMechanism mechanism : ScramMechanism.values()) {
      String name = mechanism.mechanismName();
      Cache<ScramCredential> users =
          new Cache<>(ScramCredential.class) {
            @Override
            public @Nullable ScramCredential get(String user) {
              if (passwords.containsKey(user)) {
                return super.get(user);
              }
              String stored =
                  metadata
                      .get()
                      .settings()
                      .of(new SettingsOwner(SettingsOwner.Kind.SCRAM, user))
                      .get(name);
              return stored == null ? null : ScramCredentialUtils.credentialFromString(stored);
            }
          };
      passwords.forEach((user, password) -> users.put(user, deriveCredential(mechanism, password)));
      byMechanism.put(name, users);
    }
  }

  @Override
  @SuppressWarnings("unchecked") // Kafka always passes ScramCredential here.
  public <C> @Nullable Cache<C> cache(String mechanism, Class<C> type) {
    return (Cache<C>) byMechanism.get(mechanism);
  }

  private static ScramCredential deriveCredential(ScramMechanism mechanism, String password) {
    try {
      return new ScramFormatter(mechanism).generateCredential(password, mechanism.minIterations());
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has it", e);
    }
  }
}
