package io.tidemark.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.cli.local.BlockingCalls;
import io.tidemark.cli.local.NodeProcesses;
import io.tidemark.cli.local.ProcessCluster;
import io.tidemark.cli.local.Progress;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.serialization.Serializer;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Three node processes with management ports, and the topic "orders" with some records. */
final class HttpCluster implements AutoCloseable {
  static final String TOPIC = "orders";

  final NodeProcesses nodes;
  private ProcessCluster cluster;

  HttpCluster(Path dir, String... options) throws Exception {
    List<String> jvm = Stream.concat(Stream.of("-Xmx256m"), Stream.of(options)).toList();
    nodes =
        new NodeProcesses(
            dir, 3, new NodeProcesses.Launch(ForkedJava.production(), Main.class, id -> jvm));
    nodes.withHttp();
  }

  void start() throws Exception {
    cluster = new ProcessCluster(nodes, Progress.onStandardError());
    cluster.awaitNodes();
    BlockingCalls.await(client().createTopic(TOPIC, 6, 3, Map.of()));
    cluster.awaitInSync("topic", TOPIC);
    var producer =
        Producer.create(
            ProducerSettings.create(client(), Serializer.string(), Serializer.string()));
    for (int i = 0; i < 9_000; i++) {
      producer.send(new ProducerRecord<>(TOPIC, "customer-" + i, "<b>" + i + "</b> cups of tea"));
    }
    BlockingCalls.await(producer.close());
  }

  TidemarkClient client() {
    return cluster.client();
  }

  /** Waits until a text that may not be there yet contains another. */
  static void awaitText(Callable<String> source, String expected) throws Exception {
    long until = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
    while (true) {
      String text;
      try {
        text = source.call();
      } catch (IOException e) {
        text = e.toString();
      }
      if (text.contains(expected)) {
        return;
      }
      assertTrue(System.nanoTime() < until, "'" + expected + "' is not in: " + text);
      TimeUnit.MILLISECONDS.sleep(100);
    }
  }

  void await(int node, String path, String expected) throws Exception {
    awaitText(
        () -> {
          try (InputStream body =
              URI.create("http://" + nodes.httpOf(node) + path).toURL().openStream()) {
            return new String(body.readAllBytes(), UTF_8);
          }
        },
        expected);
  }

  @Override
  public void close() {
    if (cluster != null) {
      cluster.system().terminate();
    }
    nodes.discard();
  }
}
