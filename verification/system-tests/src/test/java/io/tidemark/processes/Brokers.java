package io.tidemark.processes;

import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;

/** Three brokers with the IDs 1 to 3, each in a process of its own. */
public interface Brokers extends AutoCloseable {
  List<Integer> IDS = List.of(1, 2, 3);

  /** The port for Kafka's clients. */
  int port(int id);

  Process process(int id);

  default String bootstrap() {
    return IDS.stream().map(id -> "127.0.0.1:" + port(id)).collect(Collectors.joining(","));
  }

  /** Kills them, and deletes their data. */
  @Override
  void close() throws IOException;
}
