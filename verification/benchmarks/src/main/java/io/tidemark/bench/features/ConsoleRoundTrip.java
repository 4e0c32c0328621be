package io.tidemark.bench.features;

import io.tidemark.bench.features.fixture.Checks;
import io.tidemark.bench.features.fixture.Fixture;
import io.tidemark.bench.features.fixture.KafkaServer;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Loads a file into a new topic with one command, and reads it back into a file with another. Both
 * run through {@code bin/tidemark}, so the time includes the start of their JVMs.
 *
 * @param load the arguments of the command that writes, with {@code %s} for the topic
 * @param read the same for the command that reads
 */
record ConsoleRoundTrip(KafkaServer server, Path input, String load, String read)
    implements Feature {
  static Feature ofTidemark(Fixture fixture, int lines) throws Exception {
    String bootstrap = " --bootstrap " + fixture.clientAddress();
    return new ConsoleRoundTrip(
            fixture.kafkaPort(),
            fixture.textFile(lines),
            "produce %s" + bootstrap,
            "consume %s --to-end" + bootstrap)
        .warmedUp();
  }

  /** Naming the partition spares Kafka's consumer the time that it takes to join a group. */
  static Feature ofKafka(Fixture fixture, int lines) throws Exception {
    String common = " --topic %s --bootstrap-server " + fixture.kafkaBroker().address();
    return new ConsoleRoundTrip(
            fixture.kafkaBroker(),
            fixture.textFile(lines),
            "kafka-console-producer" + common,
            "kafka-console-consumer --partition 0 --offset earliest --max-messages "
                + lines
                + common)
        .warmedUp();
  }

  /** Warms up the server. A round takes so long that the row measures only one more. */
  private Feature warmedUp() throws Exception {
    measure(Metric.TIME);
    return this;
  }

  @Override
  public double measure(Metric metric) throws Exception {
    String topic = server.createTopic(1);
    Path output = input.resolveSibling("output.txt");
    double cost =
        metric.per(
            1,
            () -> {
              run(load.formatted(topic), Redirect.DISCARD);
              run(read.formatted(topic), Redirect.to(output.toFile()));
            });
    Checks.expect("the first byte that differs from the input", -1, Files.mismatch(input, output));
    Files.delete(output);
    server.deleteTopics(List.of(topic));
    server.awaitDeleted(List.of(topic));
    return cost;
  }

  private void run(String arguments, Redirect output) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(arguments.split(" ")));
    command.addFirst(Path.of(System.getProperty("tidemark.home"), "bin", "tidemark").toString());
    Path errors = input.resolveSibling("errors.txt");
    long startNanos = System.nanoTime();
    Process process =
        new ProcessBuilder(command)
            .redirectInput(input.toFile())
            .redirectOutput(output)
            .redirectError(errors.toFile())
            .start();
    if (process.waitFor() != 0) {
      throw new IOException(arguments + " failed: " + Files.readString(errors));
    }
    double nanos = (double) (System.nanoTime() - startNanos);
    System.err.println(command.get(1) + ": " + Metric.TIME.format(nanos));
  }
}
