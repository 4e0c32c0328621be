package io.tidemark.kafka.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.kafka.Clients;
import io.tidemark.kafka.Tokens;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A port with TLS and users. */
class SecurityTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final String PASSWORD = "with \\ and \" in it";
  private static final Path KEYS = createKeys();
  private static final Tokens TOKENS = new Tokens();

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              tidemark.kafka {
                port = %d
                users = ["alice:with \\\\ and \\" in it"]
                tls { keystore = "%s", keystore-password = changeit }
                oauth { jwks-url = "%s", issuer = login, audience = tidemark }
              }
              """
                  .formatted(PORT, KEYS, TOKENS.publicKeys()));

  private static Path createKeys() {
    try {
      Path dir = Files.createTempDirectory("tidemark-keys");
      Path keys = dir.resolve("keys.p12");
      dir.toFile().deleteOnExit();
      keys.toFile().deleteOnExit();
      int code =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                  "-genkeypair",
                  "-keyalg",
                  "EC",
                  "-dname",
                  "CN=localhost",
                  "-ext",
                  "san=ip:127.0.0.1",
                  "-storetype",
                  "PKCS12",
                  "-storepass",
                  "changeit",
                  "-keystore",
                  keys.toString())
              .inheritIO()
              .start()
              .waitFor();
      assertEquals(0, code);
      return keys;
    } catch (IOException | InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  private static KafkaProducer<String, String> producer(
      String mechanism, String module, String password, String... more) {
    return Clients.producer(PORT, login(mechanism, module, password, more));
  }

  private static String[] login(String mechanism, String module, String password, String... more) {
    List<String> settings =
        new ArrayList<>(
            List.of(
                "security.protocol",
                "SASL_SSL",
                "ssl.truststore.location",
                KEYS.toString(),
                "ssl.truststore.type",
                "PKCS12",
                "ssl.truststore.password",
                "changeit",
                "sasl.mechanism",
                mechanism));
    settings.add("sasl.jaas.config");
    settings.add(
        "org.apache.kafka.common.security.%s required username=\"alice\" password=\"%s\";"
            .formatted(module, password.replace("\\", "\\\\").replace("\"", "\\\"")));
    settings.addAll(List.of(more));
    return settings.toArray(String[]::new);
  }

  @ParameterizedTest
  @CsvSource({
    "PLAIN, plain.PlainLoginModule",
    "SCRAM-SHA-256, scram.ScramLoginModule",
    "SCRAM-SHA-512, scram.ScramLoginModule"
  })
  void a_user_may_write(String mechanism, String module)
      throws ExecutionException, InterruptedException {
    try (KafkaProducer<String, String> producer = producer(mechanism, module, PASSWORD)) {
      assertEquals(0, producer.send(new ProducerRecord<>(mechanism, "value")).get().offset());
    }
  }

  @Test
  void a_wrong_password_is_refused_with_a_clear_error() {
    try (KafkaProducer<String, String> producer =
        producer("PLAIN", "plain.PlainLoginModule", "wrong")) {
      var refused =
          assertThrows(
              ExecutionException.class,
              () -> producer.send(new ProducerRecord<>("refused", "value")).get());

      assertInstanceOf(SaslAuthenticationException.class, refused.getCause());
    }
  }

  private static void writeWith(String... login) throws ExecutionException, InterruptedException {
    try (var producer = producer("OAUTHBEARER", "oauthbearer.OAuthBearerLoginModule", "", login)) {
      producer.send(new ProducerRecord<>("oauth", "value")).get();
    }
  }

  private static String[] token(String url) {
    return new String[] {
      "sasl.oauthbearer.token.endpoint.url",
      url,
      "sasl.login.callback.handler.class",
      OAuthBearerLoginCallbackHandler.class.getName()
    };
  }

  private static void assertRefused(String... login) {
    assertInstanceOf(
        SaslAuthenticationException.class,
        assertThrows(ExecutionException.class, () -> writeWith(login)).getCause());
  }

  @Test
  void a_token_needs_the_right_signature_issuer_and_audience() throws Exception {
    writeWith(token(TOKENS.issue("login", "tidemark")));
    assertRefused(token(TOKENS.issue("other", "tidemark")));
    assertRefused(token(TOKENS.issue("login", "other")));
    assertRefused(token(new Tokens().issue("login", "tidemark")));
    assertRefused(
        "sasl.jaas.config",
        OAuthBearerLoginModule.class.getName()
            + " required unsecuredLoginStringClaim_sub=alice unsecuredLoginStringClaim_iss=login"
            + " unsecuredLoginStringClaim_aud=tidemark;");
  }

  @Test
  @Timeout(120)
  void a_backlog_is_read_from_its_files() {
    String[] login = login("PLAIN", "plain.PlainLoginModule", PASSWORD);
    KIT.createTopic("backlog", 1);
    List<String> keys = IntStream.range(0, 80).mapToObj(String::valueOf).toList();
    List<String> read = new ArrayList<>();
    try (var producer = Clients.producer(PORT, login);
        var consumer = Clients.consumer(PORT, login)) {
      keys.forEach(key -> producer.send(new ProducerRecord<>("backlog", key, "x".repeat(100_000))));
      producer.flush();
      consumer.assign(List.of(new TopicPartition("backlog", 0)));
      consumer.seekToBeginning(List.of());
      while (read.size() < keys.size()) {
        consumer.poll(Duration.ofSeconds(1)).forEach(it -> read.add(it.key()));
      }
    }
    assertEquals(keys, read);
  }
}
