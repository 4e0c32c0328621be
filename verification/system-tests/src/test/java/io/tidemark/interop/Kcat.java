package io.tidemark.interop;

import io.tidemark.processes.Brokers;
import java.util.List;

/** Writes and reads topics with kcat. */
final class Kcat {
  private Kcat() {}

  static void write(Brokers brokers, String topic, List<String> values, String options)
      throws Exception {
    Program.start("kcat -b %s -P -t %s %s", brokers.bootstrap(), topic, options)
        .withInput(values)
        .result();
  }

  /** Reads all committed records. */
  static List<String> read(Brokers brokers, String topic, String options) throws Exception {
    return Program.start("kcat -b %s -C -t %s -e -q %s", brokers.bootstrap(), topic, options)
        .result();
  }
}
