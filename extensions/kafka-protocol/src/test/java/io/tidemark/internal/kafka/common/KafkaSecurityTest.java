package io.tidemark.internal.kafka.common;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.kafka.Clients;
import io.tidemark.internal.kafka.Tokens;
import io.tidemark.testkit.TidemarkTestKit;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A port with TLS and users. */
@Tag("long")
class KafkaSecurityTest {
  private static final int PORT = FreePorts.find(1).get(0);
  private static final String PASSWORD = "with \\ and \" in it";
  private static final Path KEYS = createKeys("localhost");
  private static final Path NODE_KEYS = KEYS.resolveSibling("node.p12");
  private static final Tokens TOKENS = new Tokens();

  static {
    NODE_KEYS.toFile().deleteOnExit();
    install(KEYS);
  }

  @RegisterExtension
  static final TidemarkTestKit KIT =
      TidemarkTestKit.singleNode()
          .withSettings(
              """
              tidemark.kafka {
                port = %s
                users = ["alice:with \\\\ and \\" in it"]
                tls { keystore = "%s", keystore-password = changeit }
                oauth { jwks-url = "%s", issuer = login, audience = tidemark }
              }
              """
                  .formatted(PORT, NODE_KEYS, TOKENS.publicKeys()));

  private static void install(Path keys) {
    try {
      Files.write(NODE_KEYS, Files.readAllBytes(keys));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Path createKeys(String name) {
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
                  "CN=" + name,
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
  void a_user_authenticates_with_plain_or_scram_over_tls_and_can_produce(
      String mechanism, String module) throws ExecutionException, InterruptedException {
    try (KafkaProducer<String, String> producer = producer(mechanism, module, PASSWORD)) {
      assertEquals(0, producer.send(new ProducerRecord<>(mechanism, "value")).get().offset());
    }
  }

  @Test
  void a_wrong_password_is_rejected_with_a_sasl_authentication_exception() {
    try (KafkaProducer<String, String> producer =
        producer("PLAIN", "plain.PlainLoginModule", "wrong")) {
      var rejection =
          assertThrows(
              ExecutionException.class,
              () -> producer.send(new ProducerRecord<>("refused", "value")).get());

      assertInstanceOf(SaslAuthenticationException.class, rejection.getCause());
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

  private static void assertRejected(String... login) {
    assertInstanceOf(
        SaslAuthenticationException.class,
        assertThrows(ExecutionException.class, () -> writeWith(login)).getCause());
  }

  @Test
  void an_oauth_token_is_accepted_only_with_the_right_signature_issuer_and_audience()
      throws Exception {
    writeWith(token(TOKENS.issue("login", "tidemark")));
    assertRejected(token(TOKENS.issue("other", "tidemark")));
    assertRejected(token(TOKENS.issue("login", "other")));
    assertRejected(token(new Tokens().issue("login", "tidemark")));
    assertRejected(
        "sasl.jaas.config",
        OAuthBearerLoginModule.class.getName()
            + " required unsecuredLoginStringClaim_sub=alice unsecuredLoginStringClaim_iss=login"
            + " unsecuredLoginStringClaim_aud=tidemark;");
  }

  private static ConditionFactory poll() {
    return Awaitility.await()
        .pollInSameThread()
        .dontCatchUncaughtExceptions()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(1));
  }

  private static void handshake(TlsWire wire) throws IOException {
    wire.send(1, new SaslHandshakeRequestData().setMechanism("OAUTHBEARER"));
  }

  private static void authenticate(TlsWire wire, int validSeconds) throws Exception {
    assertEquals(Map.of(Errors.NONE, 1), wire.receive().errorCounts());
    String token = TOKENS.token("login", "tidemark", validSeconds);
    byte[] greeting = ("n,,\1auth=Bearer " + token + "\1\1").getBytes(UTF_8);
    wire.send(2, new SaslAuthenticateRequestData().setAuthBytes(greeting));
    assertEquals(Map.of(Errors.NONE, 1), wire.receive().errorCounts());
  }

  /**
   * Connects and logs in. The node closes a connection that has not authenticated within 3 s, and
   * on a busy host the first TLS handshake and token check can take longer. This method then
   * connects again, as Kafka's clients do. A login that the node rejects fails the test at once.
   */
  private static TlsWire loggedIn(int validSeconds) {
    return poll()
        .ignoreExceptionsInstanceOf(IOException.class)
        .until(() -> logInOnce(validSeconds), Objects::nonNull);
  }

  private static TlsWire logInOnce(int validSeconds) throws Exception {
    TlsWire wire = new TlsWire(PORT, KEYS);
    try {
      handshake(wire);
      authenticate(wire, validSeconds);
      return wire;
    } catch (IOException closedByNode) {
      wire.close();
      throw closedByNode;
    }
  }

  private static boolean isServed(TlsWire wire) {
    try {
      wire.send(0, new ApiVersionsRequestData()).receive();
      return true;
    } catch (IOException closed) {
      return false;
    }
  }

  @Test
  void a_connection_is_closed_when_its_oauth_token_expires_unless_the_client_reauthenticates()
      throws Exception {
    // The first login of a JVM is slow, and could outlast a token of 2 s.
    loggedIn(3_600).close();
    try (TlsWire renewed = loggedIn(2);
        TlsWire expiring = loggedIn(2)) {
      handshake(renewed);
      authenticate(renewed, 3_600);

      poll().until(() -> !isServed(expiring));
      assertTrue(isServed(renewed));
    }
  }

  @Test
  void a_slow_tls_handshake_is_closed_after_9_s_instead_of_3_s_while_it_makes_progress()
      throws Exception {
    byte[] headerOfA16KiBHandshakeRecord = {22, 3, 3, 64, 0};
    long connectedAt = System.nanoTime();

    try (Socket slowClient = new Socket("127.0.0.1", PORT)) {
      OutputStream output = slowClient.getOutputStream();
      output.write(headerOfA16KiBHandshakeRecord);
      poll().until(() -> !sendsOneByte(output));
    }

    Duration openFor = Duration.ofNanos(System.nanoTime() - connectedAt);
    assertTrue(openFor.toSeconds() >= 9, "closed after " + openFor);
  }

  private static boolean sendsOneByte(OutputStream output) {
    try {
      output.write(0);
      return true;
    } catch (IOException closed) {
      return false;
    }
  }

  /** Kafka's check of tokens allows for clocks that differ by 30 s. */
  @Test
  void a_connection_authenticated_with_a_just_expired_oauth_token_is_not_served() throws Exception {
    try (TlsWire wire = loggedIn(-2)) {
      assertFalse(isServed(wire));
    }
  }

  @Test
  void the_response_to_a_reauthentication_follows_the_responses_to_earlier_requests()
      throws Exception {
    KIT.createTopic("quiet", 1);
    var partition = new FetchRequestData.FetchPartition().setPartitionMaxBytes(1_000);
    var topic = new FetchRequestData.FetchTopic().setTopic("quiet");
    try (TlsWire wire = loggedIn(3_600)) {
      wire.send(
          11,
          new FetchRequestData()
              .setMaxWaitMs(200)
              .setMinBytes(1)
              .setTopics(List.of(topic.setPartitions(List.of(partition)))));
      handshake(wire);

      assertInstanceOf(FetchResponse.class, wire.receive());
      authenticate(wire, 3_600);
      assertTrue(isServed(wire));
    }
  }

  @Test
  void new_connections_get_a_rotated_certificate_and_existing_connections_stay_open()
      throws Exception {
    Path next = createKeys("another-name");
    try (TlsWire open = loggedIn(3_600)) {
      install(next);

      poll().ignoreExceptions().untilAsserted(() -> new TlsWire(PORT, next).close());
      assertTrue(isServed(open));
    } finally {
      install(KEYS);
      poll().ignoreExceptions().untilAsserted(() -> new TlsWire(PORT, KEYS).close());
    }
  }

  @Test
  @Timeout(120)
  void a_consumer_reads_an_8_mb_backlog_over_tls() {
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
