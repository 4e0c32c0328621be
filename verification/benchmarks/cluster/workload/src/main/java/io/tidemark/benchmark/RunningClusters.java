package io.tidemark.benchmark;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Keeps the contestants' clusters running between measurements, so that they stay warm. */
final class RunningClusters {
  private final Map<List<?>, ContestantProcess> processes = new HashMap<>();

  /** Returns the process that can measure the contestant, and starts it if necessary. */
  ContestantProcess processOf(Contestant contestant, String jvmOptions) throws IOException {
    List<?> key = List.of(contestant.cluster(), jvmOptions);
    if (!processes.containsKey(key)) {
      processes.put(key, new ContestantProcess(contestant.command(), jvmOptions));
    }
    return processes.get(key);
  }

  void stopAll() throws IOException, InterruptedException {
    for (ContestantProcess process : processes.values()) {
      process.awaitEnd();
    }
    processes.clear();
  }
}
