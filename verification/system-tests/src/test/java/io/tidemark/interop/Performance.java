package io.tidemark.interop;

import io.tidemark.processes.Brokers;
import io.tidemark.processes.ForkedCluster;
import io.tidemark.processes.ForkedJava;
import java.util.ArrayList;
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

  /**
   * A read takes a tenth of the time of a write, so Java needs more of them to compile its code.
   */
  private static final int READ_WARM_UPS = 12;

  private record Figure(double recordsPerSecond, double microsPerRecord) {}

  private interface Load {
    Figure run(Brokers brokers, int round) throws Exception;
  }

  private Performance() {}

  /** Takes the number of rounds. Additional first rounds warm all JVMs up. */
  public static void main(String[] args) throws Exception {
    int rounds = Integer.parseInt(args[0]);
    try (Brokers kafka = new KafkaBrokers(JVM);
        Brokers tidemark = startTidemark()) {
      inTurns("write", 1, rounds, kafka, tidemark, Performance::write);
      inTurns("read", READ_WARM_UPS, rounds, kafka, tidemark, (it, round) -> read(it, rounds));
    }
  }

  private static Brokers startTidemark() throws Exception {
    List<String> options = new ArrayList<>(JVM);
    options.add("-Dtidemark.replication.flush=os");
    return new ForkedCluster(ForkedJava.fullSpeed(), options).withKafkaPorts().start();
  }

  private static void inTurns(
      String what, int warmUps, int rounds, Brokers kafka, Brokers tidemark, Load load)
      throws Exception {
    for (int round = 1 - warmUps; round <= rounds; round++) {
      print(round, what, load.run(kafka, round), load.run(tidemark, round));
    }
  }

  private static String topicOf(Brokers brokers, int round) {
    return "--bootstrap-server %s --topic round-%s".formatted(brokers.bootstrap(), round);
  }

  /** Replaces the topic of the previous round. */
  private static Figure write(Brokers brokers, int round) throws Exception {
    String where = topicOf(brokers, round);
    KafkaTools.run("kafka-topics %s --delete --if-exists", topicOf(brokers, round - 1));
    KafkaTools.run(
        "kafka-topics %s --create --partitions 6 --replication-factor 3 --config min.insync.replicas=2 --config file.delete.delay.ms=0",
        where);
    KafkaTools.run("kafka-get-offsets %s", where);
    // Random payloads would cost the tool more time than the brokers need.
    Figure written =
        measure(
            brokers,
            "(?m)^" + RECORDS + " records sent, ([\\d.]+)",
            "kafka-producer-perf-test %s --num-records %s --throughput -1 --payload-file %s --command-property acks=all batch.size=65536"
                .formatted(where, RECORDS, Program.file("x".repeat(1_024))));
    Program.start("sync").result();
    return written;
  }

  private static Figure read(Brokers brokers, int writtenInRound) throws Exception {
    return measure(
        brokers,
        ", " + RECORDS + ", .*, ([\\d.]+)",
        "kafka-consumer-perf-test %s --num-records %s"
            .formatted(topicOf(brokers, writtenInRound), RECORDS));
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
        round <= 0 ? "warm-up" : "round " + round,
        what,
        kafka.recordsPerSecond,
        tidemark.recordsPerSecond,
        tidemark.recordsPerSecond / kafka.recordsPerSecond,
        kafka.microsPerRecord,
        tidemark.microsPerRecord,
        tidemark.microsPerRecord / kafka.microsPerRecord);
  }
}
