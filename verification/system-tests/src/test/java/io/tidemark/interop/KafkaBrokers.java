package io.tidemark.interop;

import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.internal.cli.local.TemporaryDirectories;
import io.tidemark.processes.Brokers;
import io.tidemark.processes.Polling;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Apache Kafka's brokers, which are also its controllers. */
final class KafkaBrokers implements Brokers {
  private static final String CLUSTER = "dGlkZW1hcmstaW50ZXJvcA";

  private final List<Integer> ports = FreePorts.find(2 * IDS.size());
  private final List<Program> programs = new ArrayList<>();
  private final Path data = Program.directory("kafka");

  /** Waits until all have joined. */
  KafkaBrokers(List<String> jvm) throws Exception {
    String voters =
        IDS.stream()
            .map(
                id ->
                    "%s@127.0.0.1:%s:%s"
                        .formatted(id, controllerPort(id), id + CLUSTER.substring(1)))
            .collect(Collectors.joining(","));
    for (int id : IDS) {
      Path settings = Program.file(settingsOf(id));
      KafkaTools.run(
          "kafka.tools.StorageTool format --cluster-id %s --config %s --initial-controllers %s",
          CLUSTER, settings, voters);
      programs.add(
          Program.java(jvm, KafkaTools.classPath(), Program.words("kafka.Kafka %s", settings)));
    }
    for (int id : IDS) {
      Polling.until(
          "Kafka's start",
          () -> KafkaTools.run("kafka-cluster list-endpoints -b 127.0.0.1:%s", port(id)),
          it -> it.lines().filter(line -> line.contains("unfenced")).count() == IDS.size());
    }
  }

  private String settingsOf(int id) {
    return """
        node.id=%1$s
        broker.rack=rack-%1$s
        process.roles=controller,broker
        listeners=PLAINTEXT://127.0.0.1:%2$s,CONTROLLER://127.0.0.1:%3$s
        controller.listener.names=CONTROLLER
        controller.quorum.bootstrap.servers=127.0.0.1:%4$s
        log.dirs=%5$s/%1$s
        offsets.topic.num.partitions=8
        group.initial.rebalance.delay.ms=0
        auto.leader.rebalance.enable=false
        """
        .formatted(id, port(id), controllerPort(id), controllerPort(1), data);
  }

  Path dataOf(int id) {
    return data.resolve(String.valueOf(id));
  }

  private int controllerPort(int id) {
    return port(IDS.size() + id);
  }

  @Override
  public int port(int id) {
    return ports.get(id - 1);
  }

  @Override
  public Process process(int id) {
    return programs.get(id - 1).process();
  }

  @Override
  public void close() throws IOException {
    programs.forEach(Program::kill);
    TemporaryDirectories.delete(data);
  }
}
