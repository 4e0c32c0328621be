package io.tidemark.internal.s3;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.backup.archive.store.ObjectStore;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;

/** An upload whose peer stops reading, as a stuck proxy does, must not keep its thread. */
@Tag("long")
class StalledUploadTest {
  private static final String PASSWORD = "secret";

  @TempDir Path directory;

  private final Properties properties = (Properties) System.getProperties().clone();

  @AfterEach
  void restoreTrustStore() {
    System.setProperties(properties);
  }

  /** Creates a certificate for the server, and makes new clients trust it. */
  private SSLContext trustedContext() throws Exception {
    Path file = directory.resolve("keys.p12");
    String keytool = Path.of(System.getProperty("java.home"), "bin", "keytool").toString();
    Process process =
        new ProcessBuilder(
                keytool,
                "-genkeypair",
                "-keyalg",
                "EC",
                "-dname",
                "CN=s3",
                "-ext",
                "SAN=IP:127.0.0.1",
                "-keystore",
                file.toString(),
                "-storepass",
                PASSWORD)
            .start();
    assertEquals(0, process.waitFor());
    System.setProperty("javax.net.ssl.trustStore", file.toString());
    System.setProperty("javax.net.ssl.trustStorePassword", PASSWORD);
    KeyManagerFactory keys = KeyManagerFactory.getInstance("PKIX");
    keys.init(KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray()), PASSWORD.toCharArray());
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    return context;
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void an_upload_that_the_server_stops_reading_ends_at_its_timeout(boolean usesTls)
      throws Exception {
    try (FakeS3 s3 = new FakeS3(usesTls ? trustedContext() : null);
        ObjectStore store =
            s3.open(() -> AwsBasicCredentials.create("key", "secret"), Duration.ofSeconds(3))) {
      // Warm up, so that the timeout strikes during the write and not during the handshake.
      await()
          .atMost(Duration.ofMinutes(1))
          .ignoreExceptions()
          .until(() -> store.list("", "", 1).isEmpty());
      s3.stallsUploads = true;

      assertThatThrownBy(() -> store.put("a", List.of(ByteBuffer.allocate(32 << 20))))
          .hasMessageEndingWith("has not answered in time");
    }
  }
}
