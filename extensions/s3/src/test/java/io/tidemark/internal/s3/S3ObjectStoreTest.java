package io.tidemark.internal.s3;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.archive.store.ObjectStores;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;

/** Most of these tests need a real server, which {@code .ci/seaweedfs} provides. */
@Tag("long")
class S3ObjectStoreTest extends ObjectStoreContract {
  private static final AwsCredentialsProvider STRANGER =
      () -> AwsBasicCredentials.create("stranger", "guessed");

  @Override
  ObjectStore open() {
    return ObjectStores.open(url(), ConfigFactory.empty());
  }

  private static String url() {
    String bucket = System.getenv("TIDEMARK_TEST_STORE");
    assumeTrue(bucket != null, "no S3 server: TIDEMARK_TEST_STORE is not set");
    return bucket + "/" + UUID.randomUUID();
  }

  private static ObjectStore open(String url, AwsCredentialsProvider user, Duration timeout) {
    return new S3ObjectStore(S3Location.parse(URI.create(url), System.getenv()), user, timeout);
  }

  private static void assertEachCallFailsWith(String text, ObjectStore store, int bytes) {
    try (store) {
      for (Executable call :
          List.<Executable>of(
              () -> store.put("a", List.of(ByteBuffer.allocate(bytes))),
              () -> store.get("a", 0, 1),
              () -> store.list(/* folder= */ "", /* startAfter= */ "", /* limit= */ 1))) {
        ObjectStoreException error = assertThrows(ObjectStoreException.class, call);
        assertTrue(error.getMessage().contains(text), error::getMessage);
        assertFalse(error.isMissingOrDamaged());
      }
    }
  }

  @Test
  void requests_to_a_nonexistent_bucket_fail_with_the_bucket_name() {
    String url = url().replaceFirst("//[^/]+", "//no-such-bucket");
    ObjectStore store =
        open(url, DefaultCredentialsProvider.builder().build(), Duration.ofMinutes(1));

    assertEachCallFailsWith("the bucket 'no-such-bucket'", store, 8 << 20);
  }

  @Test
  void requests_with_wrong_credentials_fail_with_an_error_about_the_credentials() {
    assertEachCallFailsWith(
        "the credentials", open(url(), STRANGER, Duration.ofMinutes(1)), 8 << 20);
  }

  @Test
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void requests_time_out_if_the_server_neither_reads_nor_responds() throws IOException {
    try (ServerSocket deaf = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
      String endpoint = "http://127.0.0.1:" + deaf.getLocalPort();
      ObjectStore store =
          open("s3://bucket?region=any&endpoint=" + endpoint, STRANGER, Duration.ofSeconds(1));

      assertEachCallFailsWith(endpoint + " has not answered in time", store, 16 << 20);
    }
  }
}
