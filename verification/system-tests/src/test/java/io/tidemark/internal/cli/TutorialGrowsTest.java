package io.tidemark.internal.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.serialization.JSerializer;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.module.SimpleModule;
import io.tidemark.cluster.Tidemark;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.management.TidemarkManagement;
import io.tidemark.processes.ForkedJava;
import io.tidemark.processes.Polling;
import io.tidemark.testkit.internal.processes.NodeProcesses;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Runs the tutorial's unchanged sources, with a management port for the status. */
@Tag("long")
@Tag("operations")
class TutorialGrowsTest {
  private static final Path SOURCES = ProjectTree.path("examples/tutorial/src/main");

  /** Enough for nearly all partitions of the shows and of the journal. */
  private static final int CUSTOMERS = 30;

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private Path dir;

  private NodeProcesses nodes;
  private int listedVoters = 1;

  @Test
  void the_service_grows_from_one_node_to_three_and_survives_the_loss_of_the_first()
      throws Exception {
    try (var all =
        new NodeProcesses(
            dir, 3, new NodeProcesses.Launch(javaWithTutorial(), Service.class, this::options))) {
      nodes = all;
      nodes.start(1, List.of());
      awaitStatus(1, "Node 1 is alone");
      buyForAll(1, 1);

      listedVoters = 3;
      nodes.start(2, List.of());
      nodes.start(3, List.of());
      Polling.untilContains(
          () -> Files.readString(nodes.logFileOf(2)), "the cluster cannot grow yet");
      nodes.stop(1);
      nodes.start(1, List.of());
      buyForAll(1, 2);
      awaitStatus(1, "\"healthy\":true");
      nodes.kill(1);
      TemporaryDirectories.delete(nodes.dataDirectoryOf(1));

      buyForAll(2, 3);
      for (int i = 0; i < CUSTOMERS; i++) {
        assertEquals("taken", call(3, "PUT", "/eve/s%s/1".formatted(i)));
        assertEquals("[s%1$s/1, s%1$s/2, s%1$s/3]".formatted(i), call(3, "GET", "/c" + i));
      }
      nodes.killAllAndClose();
    }
  }

  private void buyForAll(int node, int seat) throws IOException {
    Polling.until(
        "the service listens", () -> servicePort(node), NodeProcesses::acceptsConnections);
    for (int i = 0; i < CUSTOMERS; i++) {
      assertEquals("yours", call(node, "PUT", "/c%1$s/s%1$s/%2$s".formatted(i, seat)));
    }
  }

  private void awaitStatus(int node, String part) {
    Polling.untilContains(
        () -> http("GET", nodes.httpAddressOf(node) + "/tidemark/api/status"), part);
  }

  private int servicePort(int node) {
    return nodes.kafkaPortOf(node); // It is free, because the service has no port for Kafka.
  }

  private String call(int node, String method, String path) throws IOException {
    return http(method, "127.0.0.1:" + servicePort(node) + path);
  }

  private static String http(String method, String target) throws IOException {
    var connection = (HttpURLConnection) URI.create("http://" + target).toURL().openConnection();
    connection.setRequestMethod(method);
    try (InputStream body =
        connection.getResponseCode() < 400
            ? connection.getInputStream()
            : connection.getErrorStream()) {
      return new String(body.readAllBytes(), UTF_8).strip();
    }
  }

  private List<String> javaWithTutorial() throws Exception {
    String classes = dir.resolve("classes").toString();
    List<String> javac =
        new ArrayList<>(
            List.of("-proc:none", "-d", classes, "-cp", ForkedJava.productionClassPath()));
    try (Stream<Path> files = Files.list(SOURCES.resolve("java/tickets"))) {
      files.forEach(it -> javac.add(it.toString()));
    }
    assertEquals(
        0,
        ToolProvider.findFirst("javac")
            .orElseThrow()
            .run(System.out, System.err, javac.toArray(String[]::new)));
    List<String> java = ForkedJava.production();
    java.add(
        String.join(
            File.pathSeparator, java.remove(java.size() - 1), classes, "target/test-classes"));
    return java;
  }

  private List<String> options(int id) {
    List<String> options =
        new ArrayList<>(
            List.of(
                "-Dconfig.file=" + SOURCES.resolve("resources/application.conf"),
                "-Dnode=" + id,
                "-Dtickets.port=" + servicePort(id),
                "-Dtidemark.storage.directory=" + nodes.dataDirectoryOf(id),
                "-Dakka.remote.artery.canonical.port=" + nodes.arteryPortOf(id),
                "-Dakka.management.http.hostname=127.0.0.1",
                "-Dakka.management.http.port=" + nodes.httpAddressOf(id).split(":")[1],
                "-Dakka.extensions.0=" + Service.class.getName(),
                "-Dakka.actor.serializers.jackson-json=" + Json.class.getName()));
    for (int i = 0; i < listedVoters; i++) {
      options.add("-Dtidemark.controller.voters." + i + "=" + nodes.remotingAddresses().get(i));
    }
    return options;
  }

  /** Starts the tutorial's service. As an extension, it opens the management port. */
  public static final class Service extends AbstractExtensionId<Service> implements Extension {
    public static void main(String[] args) throws ReflectiveOperationException {
      ProcessHandle.current()
          .parent()
          .orElseThrow()
          .onExit()
          .thenRun(() -> Runtime.getRuntime().halt(1));
      Class.forName("tickets.TicketService")
          .getMethod("main", String[].class)
          .invoke(null, (Object) args);
    }

    @Override
    public Service createExtension(ExtendedActorSystem system) {
      Runnable open =
          () -> {
            TidemarkManagement.start(Adapter.toTyped(system));
            Tidemark.get(system).markApplicationStarted();
          };
      // The callback runs on a thread of Akka's cluster, which the start would block for seconds.
      Cluster.get(system).registerOnMemberUp((Runnable) new Thread(open)::start);
      return this;
    }
  }

  /** In place of Akka's module for Jackson, which would change the nodes of all other tests. */
  public static final class Json extends JSerializer {
    private final ObjectMapper mapper = new ObjectMapper();

    public Json(ExtendedActorSystem system) {
      var writer =
          new JsonSerializer<Object>() {
            @Override
            public void serialize(Object ref, JsonGenerator out, SerializerProvider all)
                throws IOException {
              out.writeString(refsOf(system).toSerializationFormat((ActorRef<?>) ref));
            }
          };
      var reader =
          new JsonDeserializer<ActorRef<Object>>() {
            @Override
            public ActorRef<Object> deserialize(JsonParser in, DeserializationContext context)
                throws IOException {
              return refsOf(system).resolveActorRef(in.getText());
            }
          };
      mapper.registerModule(
          new SimpleModule()
              .addSerializer(ActorRef.class, writer)
              .addDeserializer(ActorRef.class, reader));
    }

    private static ActorRefResolver refsOf(ExtendedActorSystem system) {
      return ActorRefResolver.get(Adapter.toTyped(system));
    }

    @Override
    public int identifier() {
      return 4_711;
    }

    @Override
    public boolean includeManifest() {
      return true;
    }

    @Override
    public byte[] toBinary(Object message) {
      return mapper.valueToTree(message).toString().getBytes(UTF_8);
    }

    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> type) {
      try {
        return mapper.readValue(bytes, type);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
