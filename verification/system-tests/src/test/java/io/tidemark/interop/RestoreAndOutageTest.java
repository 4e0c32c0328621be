package io.tidemark.interop;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.typed.ActorSystem;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigUtil;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.Polling;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kafka's clients start while a cluster is closed for a restore, and keep running while its quorum
 * is lost. The Java client 3.3.1 is the last that fails for good at an unexpected error code.
 */
@Tag("long")
@Tag("kafka-tools")
class RestoreAndOutageTest {
  private static final String TOPIC = "orders";

  /** The latest client comes with Kafka's tools. */
  private static final List<String> JAVA_CLIENTS = List.of("3.3.1", "latest");

  private final List<Program> javaClients = new ArrayList<>();
  private final List<Program> consumers = new ArrayList<>();
  private final List<Program> kcatProducers = new ArrayList<>();
  private final List<String> expected = new ArrayList<>(List.of("restored"));

  @AfterEach
  void stopClients() {
    consumers.forEach(Program::kill);
    kcatProducers.forEach(Program::kill);
  }

  @Test
  void java_clients_and_kcat_survive_a_restore_and_an_outage_of_the_quorum(@TempDir Path dir)
      throws Exception {
    KafkaTools.classPath();
    Path backups = dir.resolve("backups");
    Path store = dir.resolve("store");
    backUpOneRecord(backups);
    try (ForkedCluster brokers = new ForkedCluster(Program.SMALL).withKafkaPorts()) {
      NodeProcesses nodes = brokers.nodes();
      // Akka must not down the node that remains during the outage.
      nodes.withSettings(
          """
          tidemark.restore.from = %s
          akka.cluster.split-brain-resolver.stable-after = 1 h
          """
              .formatted(ConfigUtil.quoteString(store.toString())));

      // The cluster stays closed for its restore until the backups appear in the store.
      nodes.startAll();
      Polling.untilContains(() -> logsOf(nodes), "The restore cannot continue");
      startClients(brokers);
      beginWriting(brokers, "restore");
      awaitRefusedProducerId(brokers);
      Files.move(backups, store, StandardCopyOption.ATOMIC_MOVE);
      finishRestore(nodes);
      awaitAllRecords();

      nodes.kill(2);
      nodes.kill(3);
      beginWriting(brokers, "outage");
      awaitRefusedProducerId(brokers);
      nodes.start(2);
      nodes.start(3);
      awaitAllRecords();

      assertThat(Kcat.read(brokers, TOPIC, "")).containsExactlyInAnyOrderElementsOf(expected);
    }
  }

  private static void backUpOneRecord(Path store) throws Exception {
    String settings = "tidemark.backup.url = " + ConfigUtil.quoteString(store.toString());
    try (TidemarkTestKit original = TidemarkTestKit.threeNodes().withSettings(settings).start()) {
      original.createTopic(TOPIC, 3);
      TidemarkClient client = original.client();
      Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()))
          .send(new ProducerRecord<>(TOPIC, "key", "restored"))
          .thenCompose(_ -> client.admin().backups().take(_ -> {}))
          .toCompletableFuture()
          .get(Polling.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
  }

  private static String logsOf(NodeProcesses nodes) throws IOException {
    StringBuilder logs = new StringBuilder();
    for (int id : ForkedCluster.IDS) {
      logs.append(Files.readString(nodes.logFileOf(id)));
    }
    return logs.toString();
  }

  private void startClients(ForkedCluster brokers) throws Exception {
    for (String version : JAVA_CLIENTS) {
      javaClients.add(
          Program.java(
              Program.SMALL,
              "target/clients/%s/*:%s".formatted(version, KafkaTools.classPath()),
              Program.words(
                  "kafka/programs/Survivor.java %s %s %s", brokers.bootstrap(), TOPIC, version)));
    }
    consumers.addAll(javaClients);
    // Without -E, kcat exits at any error, including those from which its library recovers.
    consumers.add(
        Program.start(
            "kcat -b %s -E -u -X auto.offset.reset=earliest -G kcat %s",
            brokers.bootstrap(), TOPIC));
  }

  /** Lets every client write records, and returns when the Java clients have begun to try. */
  private void beginWriting(ForkedCluster brokers, String phase) throws IOException {
    kcatProducers.add(
        Program.start(
                "kcat -b %s -E -P -t %s -X enable.idempotence=true -X message.timeout.ms=600000",
                brokers.bootstrap(), TOPIC)
            .withInput(List.of("kcat-" + phase)));
    expected.add("kcat-" + phase);
    for (Program client : javaClients) {
      Writer input = client.process().outputWriter();
      input.write(phase + "\n");
      input.flush();
    }
    for (String version : JAVA_CLIENTS) {
      for (String producer : List.of("old", "new", "transaction")) {
        expected.add(String.join("-", version, phase, producer));
      }
    }
    for (Program client : javaClients) {
      Polling.until("a first attempt", client::lines, it -> it.contains("trying " + phase));
    }
  }

  /** Waits until node 1 refuses a producer ID, as it has then done for the earlier requests. */
  private static void awaitRefusedProducerId(ForkedCluster brokers) {
    ErrorCode error =
        Polling.until(
            "a refusal", () -> requestProducerId(brokers.port(1)), it -> it != ErrorCode.NONE);
    assertThat(error).isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
  }

  /** Sends version 1 of InitProducerId without a transactional ID, and returns the error. */
  private static ErrorCode requestProducerId(int port) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout((int) Polling.TIMEOUT.toMillis());
      var request = new DataOutputStream(socket.getOutputStream());
      request.writeInt(16); // size
      request.writeShort(22); // API key
      request.writeShort(1); // version
      request.writeInt(1); // correlation ID
      request.writeShort(-1); // client ID
      request.writeShort(-1); // transactional ID
      request.writeInt(60_000); // transaction timeout
      var response = new DataInputStream(socket.getInputStream());
      response.skipNBytes(3 * Integer.BYTES); // size, correlation ID and throttle time
      return ErrorCode.of(response.readShort());
    }
  }

  private static void finishRestore(NodeProcesses nodes) {
    ActorSystem<Void> system = ProcessCluster.newClientSystem(ConfigFactory.empty());
    try {
      TidemarkClient client = TidemarkClient.connect(system, nodes.clientAddresses());
      Polling.until(
          "the restored topic",
          () -> client.describeTopic(TOPIC).toCompletableFuture().get(),
          it -> !it.partitions().isEmpty());
      client.admin().backups().finishRestore().toCompletableFuture().join();
    } finally {
      system.terminate();
    }
  }

  private void awaitAllRecords() throws Exception {
    for (Program consumer : consumers) {
      Polling.until("all records", consumer::lines, it -> it.containsAll(expected));
    }
    kcatProducers.getLast().result();
  }
}
