package io.tidemark.internal.s3;

import java.time.Duration;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;

/**
 * Configures the AWS SDK's client for a store that may be slow, stall or throttle, and that need
 * not be Amazon's.
 *
 * <p>Invariant: every call ends at its timeout. That needs Apache's HTTP client, which aborts a
 * call by closing the TCP socket. The JDK's client closes the TLS layer first, and thus waits for a
 * write that may never end.
 */
final class S3Clients {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration SOCKET_TIMEOUT = Duration.ofSeconds(30);

  /** More than the threads of a node that use a store, so that none waits for a connection. */
  private static final int MAX_CONNECTIONS = 1_024;

  private static final int MAX_ATTEMPTS = 8;

  private S3Clients() {}

  /**
   * Creates a client. This may block, because finding the region may need the network.
   *
   * @param timeout the time limit for one request, including its retries
   */
  static S3Client create(
      S3Location location, AwsCredentialsProvider credentials, Duration timeout) {
    S3ClientBuilder builder =
        S3Client.builder()
            .region(resolveRegion(location))
            .credentialsProvider(credentials)
            // Many S3-compatible stores reject the SDK's default checksums and chunked encoding.
            .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
            .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
            .serviceConfiguration(it -> it.chunkedEncodingEnabled(false))
            .overrideConfiguration(it -> it.apiCallTimeout(timeout).retryStrategy(retryStrategy()))
            .httpClientBuilder(
                Apache5HttpClient.builder()
                    .maxConnections(MAX_CONNECTIONS)
                    .connectionTimeout(CONNECT_TIMEOUT)
                    .socketTimeout(SOCKET_TIMEOUT));
    if (location.endpoint() != null) {
      // Use path-style URLs, because few S3-compatible stores have a host name per bucket.
      builder.endpointOverride(location.endpoint()).forcePathStyle(true);
    }
    return builder.build();
  }

  /**
   * Retries patiently after {@code SlowDown}, because one failure among thousands of requests would
   * fail a backup, and quickly after other errors, so that a wrong endpoint is reported soon.
   */
  private static RetryStrategy retryStrategy() {
    return AwsRetryStrategy.standardRetryStrategy().toBuilder()
        .maxAttempts(MAX_ATTEMPTS)
        .backoffStrategy(
            BackoffStrategy.exponentialDelay(Duration.ofMillis(20), Duration.ofMillis(200)))
        .throttlingBackoffStrategy(
            BackoffStrategy.exponentialDelay(Duration.ofMillis(100), Duration.ofSeconds(20)))
        // A burst of parallel requests that are all throttled would use up the SDK's retry quota.
        .circuitBreakerEnabled(false)
        .build();
  }

  /**
   * Returns the region from the URL, or else from the SDK's default provider chain, or else {@code
   * us-east-1}.
   */
  private static Region resolveRegion(S3Location location) {
    try {
      return location.region() != null
          ? Region.of(location.region())
          : new DefaultAwsRegionProviderChain().getRegion();
    } catch (SdkClientException noneIsSet) {
      // Most S3-compatible stores accept this region, and Amazon S3 reports a wrong one.
      return Region.US_EAST_1;
    }
  }
}
