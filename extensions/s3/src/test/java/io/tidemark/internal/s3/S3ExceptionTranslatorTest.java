package io.tidemark.internal.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.net.httpserver.HttpServer;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProviderChain;
import software.amazon.awssdk.auth.credentials.SystemPropertyCredentialsProvider;

/** Checks the errors for a faulty or misconfigured S3 server, which a stub imitates. */
class S3ExceptionTranslatorTest {
  private final HttpServer server;
  private AwsCredentialsProvider credentials = () -> AwsBasicCredentials.create("key", "secret");

  S3ExceptionTranslatorTest() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private void respondWith(int status, String body, int missingBytes) {
    server.createContext(
        "/",
        call -> {
          call.sendResponseHeaders(status, body.length() + missingBytes);
          call.getResponseBody().write(body.getBytes(UTF_8));
          call.getResponseBody().flush();
          call.getResponseBody().close();
        });
  }

  private ObjectStore openStore() {
    String url = "s3://shop/backups?region=any&endpoint=http://127.0.0.1:";
    S3Location at = S3Location.parse(URI.create(url + server.getAddress().getPort()), Map.of());
    return new S3ObjectStore(at, credentials, Duration.ofMinutes(2));
  }

  private void assertReadFailsWith(String text, long position) {
    try (ObjectStore store = openStore()) {
      ObjectStoreException error =
          assertThrows(ObjectStoreException.class, () -> store.get("a", position, 100));

      assertThat(error.getMessage()).startsWith("cannot read s3://shop/backups/a: ");
      assertTrue(error.getMessage().contains(text), error::getMessage);
      assertFalse(error.isMissingOrDamaged());
    }
  }

  @ParameterizedTest
  @CsvSource({
    "404, NoSuchBucket, the bucket 'shop' does not exist at http://127.0.0.1:",
    "403, SignatureDoesNotMatch, rejects the credentials (SignatureDoesNotMatch)",
    "403, AccessDenied, delete in the bucket 'shop'",
    "301, PermanentRedirect, add ?region=NAME",
    "403, QuotaExceeded, answers with QuotaExceeded: full"
  })
  void s3_error_responses_are_translated_into_explanatory_messages(
      int status, String code, String explanation) {
    respondWith(status, "<Error><Code>" + code + "</Code><Message>full</Message></Error>", 0);

    assertReadFailsWith(explanation, 0);
  }

  @Test
  void a_404_from_a_proxy_is_not_treated_as_a_missing_object() {
    respondWith(404, "Not Found", 0);

    assertReadFailsWith("HTTP 404", 0);
  }

  @Test
  void a_truncated_response_fails_the_read_instead_of_returning_a_short_object() {
    respondWith(200, "abc", 7);

    assertReadFailsWith("has failed", 0);
  }

  @Test
  void a_range_read_fails_if_the_server_responds_with_the_whole_object() {
    respondWith(200, "abc", 0);

    assertReadFailsWith("does not support reads of a range", 1);
  }

  @Test
  void a_read_without_credentials_reports_that_no_credentials_were_found() {
    AwsCredentialsProvider none =
        () -> {
          throw new IllegalStateException("none");
        };
    credentials = AwsCredentialsProviderChain.of(none);

    assertReadFailsWith("no credentials were found", 0);
  }

  @Test
  void the_reason_for_a_refused_role_is_passed_on_without_the_providers_that_are_not_configured() {
    AwsCredentialsProvider role =
        new AwsCredentialsProvider() {
          @Override
          public AwsCredentials resolveCredentials() {
            throw new IllegalStateException(
                "Not authorized to perform sts:AssumeRoleWithWebIdentity");
          }

          @Override
          public String toString() {
            return "WebIdentityTokenCredentialsProvider()";
          }
        };
    credentials = AwsCredentialsProviderChain.of(SystemPropertyCredentialsProvider.create(), role);
    assertReadFailsWith(
        "a role. WebIdentityTokenCredentialsProvider: Not authorized to perform sts:AssumeRoleWithWebIdentity",
        0);
  }

  @ParameterizedTest
  @CsvSource({
    "s3://shop--usw2-az1--x-s3/backups, instead of a directory bucket",
    "s3://key:secret@shop, must not contain credentials",
    "s3:///backups, must begin with a bucket",
    "s3://host:9000/shop, must begin with a bucket",
    "s3://shop?password=secret, has the option 'password'",
    "s3://shop?endpoint=host:9000, needs an endpoint like"
  })
  void an_invalid_url_is_rejected_without_leaking_its_secrets(String url, String reason) {
    String error =
        assertThrows(
                IllegalArgumentException.class, () -> S3Location.parse(URI.create(url), Map.of()))
            .getMessage();

    assertTrue(error.contains(reason) && !error.contains("secret"), error);
  }

  @Test
  void the_endpoint_in_the_url_overrides_the_endpoint_in_the_environment() {
    Map<String, String> environment = Map.of("AWS_ENDPOINT_URL", "http://usual");

    assertEquals(
        new S3Location("shop", "", URI.create("http://usual"), null),
        S3Location.parse(URI.create("s3://shop"), environment));
    assertEquals(
        new S3Location("shop", "a/b/", URI.create("https://own:1"), "r"),
        S3Location.parse(
            URI.create("s3://shop/a//b/?endpoint=https://own:1&region=r"), environment));
  }

  @Test
  void a_huge_content_length_fails_the_read_without_allocating_a_buffer_of_that_size() {
    respondWith(200, "a", Integer.MAX_VALUE - 1);

    try (ObjectStore store = openStore()) {
      assertThatThrownBy(() -> store.get("a", 0, Integer.MAX_VALUE))
          .hasMessageStartingWith("the object s3://shop/backups/a is damaged, or too large");
    }
  }

  @Test
  void a_listing_omits_keys_outside_the_prefix_and_fails_on_a_repeated_continuation_token() {
    respondWith(
        200,
        """
        <ListBucketResult>
          <Contents><Key>a</Key></Contents>
          <Contents><Key>backups/a/1</Key></Contents>
          <Contents><Key>backups/b/../../other</Key></Contents>
          <Contents><Key>backups/b/1</Key></Contents>
          <IsTruncated>true</IsTruncated><NextContinuationToken>same</NextContinuationToken>
        </ListBucketResult>""",
        0);

    try (ObjectStore store = openStore()) {
      assertThat(store.list("b/", "", 1)).containsExactly("b/1");
      assertThatThrownBy(() -> store.list("b/", "", 2)).hasMessageContaining("repeats itself");
    }
  }
}
