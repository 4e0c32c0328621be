package io.tidemark.internal.s3;

import com.typesafe.config.Config;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreProvider;
import java.net.URI;
import java.time.Duration;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFileSupplier;

/**
 * Adds support for {@code s3://BUCKET/PREFIX} URLs to backups. Tidemark discovers this provider on
 * the class path, so that only applications that use S3 need the AWS SDK. Credentials come from the
 * SDK's default provider chain.
 */
public final class S3ObjectStoreProvider implements ObjectStoreProvider {
  /**
   * The timeout of one request. It is enough to transfer the largest object (256 MiB) at 1 MB/s.
   */
  private static final Duration CALL_TIMEOUT = Duration.ofMinutes(5);

  @Override
  public String scheme() {
    return "s3";
  }

  @Override
  public ObjectStore open(URI url, Config config) {
    return new S3ObjectStore(
        S3Location.parse(url, System.getenv()),
        // Read the profile again when it changes, because it may have credentials that expire.
        DefaultCredentialsProvider.builder()
            .profileFile(ProfileFileSupplier.defaultSupplier())
            .build(),
        CALL_TIMEOUT);
  }
}
