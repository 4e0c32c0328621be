package io.tidemark.interop;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Kafka's own load tools against Kafka and Tidemark, in turns. Neither flushes its disk before it
 * acknowledges.
 */
public final class Performance {
  private static final List<String> JVM = List.of("-Xms1g", "-Xmx1g");
  private static final int RECORDS = 1_000_000;

  private record Figure(double recordsPerSecond, double microsPerRecord) {}

  private Performance() {}

  /** Takes the number of rounds. An additional first round warms all JVMs up. */
  public static void main(String[] args) throws Exception {
    try (Brokers kafka = new KafkaBrokers(JVM);
        Brokers tidemark = new TidemarkBrokers(JVM, "tidemark.replication.flush=os")) {
      for (int round = 0; round <= Integer.parseInt(args[0]); round++) {
        List<Figure> theirs = measure(kafka, "round-" + round);
        List<Figure> ours = measure(tidemark, "round-" + round);
        print(round, "write", theirs.get(0), ours.get(0));
        print(round, "read", theirs.get(1), ours.get(1));
      }
    }
  }

  private static List<Figure> measure(Brokers brokers, String topic) throws Exception {
    String where = "--bootstrap-server %s --topic %s".formatted(brokers.bootstrap(), topic);
    KafkaTools.run(
        "kafka-topics %s --create --partitions 6 --replication-factor 3 --config min.insync.replicas=2 --config file.delete.delay.ms=0",
        where);
    KafkaTools.run("kafka-get-offsets %s", where);
    // Random payloads would cost the tool more time than the brokers need.
    Figure write =
        measure(
            brokers,
            "(?m)^" + RECORDS + " records sent, ([\\d.]+)",
            "kafka-producer-perf-test %s --num-records %d --throughput -1 --payload-file %s --command-property acks=all batch.size=65536"
                .formatted(where, RECORDS, Program.file("x".repeat(1_024))));
    Figure read =
        measure(
            brokers,
            ", " + RECORDS + ", .*, ([\\d.]+)",
            "kafka-consumer-perf-test %s --num-records %d".formatted(where, RECORDS));
    KafkaTools.run("kafka-topics %s --delete", where);
    Program.start("sync").result();
    return List.of(write, read);
  }

  private static Figure measure(Brokers brokers, String rate, String command) throws Exception {
    long before = processorNanos(brokers);
    String printed = KafkaTools.run(command);
    long used = processorNanos(brokers) - before;
    Matcher found = Pattern.compile(rate).matcher(printed);
    if (!found.find()) {
      throw new IllegalStateException(command + " printed " + printed);
    }
    return new Figure(Double.parseDouble(found.group(1)), used / 1e3 / RECORDS);
  }

  private static long processorNanos(Brokers brokers) {
    return Brokers.IDS.stream()
        .mapToLong(id -> brokers.process(id).info().totalCpuDuration().orElseThrow().toNanos())
        .sum();
  }

  private static void print(int round, String what, Figure kafka, Figure tidemark) {
    System.out.printf(
        Locale.ROOT,
        "%-7s %-5s records/s: Kafka %,.0f, Tidemark %,.0f (%.2f); nodes' us/record: Kafka %.2f, Tidemark %.2f (%.2f)%n",
        round == 0 ? "warm-up" : "round " + round,
        what,
        kafka.recordsPerSecond,
        tidemark.recordsPerSecond,
        tidemark.recordsPerSecond / kafka.recordsPerSecond,
        kafka.microsPerRecord,
        tidemark.microsPerRecord,
        tidemark.microsPerRecord / kafka.microsPerRecord);
  }
}
