package io.tidemark.benchmark;

import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The command-line options that describe the workload of {@code verification/benchmarks/run
 * cluster}, such as the record size, flush policy and duration. Tidemark and every system with
 * which it is compared get the same values.
 */
public final class Plan {
  /** The kind of load that the benchmark generates. */
  public enum Workload {
    /** Writes records as fast as the cluster accepts them. */
    THROUGHPUT,
    /** Writes records at a fixed rate, while one consumer reads them. */
    LATENCY,
    /** A backlog is written, and one consumer reads it again and again. */
    READ,
    /** Each command adds 1 to a replicated counter, and returns the sum. */
    COMMANDS,
    /** Callers on the nodes place orders, with skewed keys, timers and idempotency keys. */
    ORDERS,
    /** Linearizable reads of the counters. */
    QUERIES,
    /** Each command writes a value into a replicated map. */
    PUTS,
    /** Linearizable reads of that map. */
    GETS;

    /** Whether it calls a state machine, with a fixed number of calls in flight. */
    public boolean callsMachine() {
      return this == COMMANDS || this == ORDERS || this == PUTS || queriesMachine();
    }

    public boolean queriesMachine() {
      return this == QUERIES || this == GETS;
    }

    /** Returns the other systems that can run this workload. The first is the default. */
    List<String> peers() {
      return switch (this) {
        case THROUGHPUT, LATENCY -> List.of("kafka", Contestant.KAFKA_UNFLUSHED);
        case READ -> List.of("kafka", Contestant.KAFKA_COMMITTING);
        case COMMANDS -> List.of("jraft", Contestant.JRAFT_BATCHED, Contestant.JRAFT_GROUPS);
        case ORDERS ->
            List.of(
                "jraft",
                Contestant.JRAFT_BATCHED,
                Contestant.JRAFT_GROUPS,
                Contestant.THREE_PARTITIONS);
        case QUERIES -> List.of("jraft");
        case PUTS, GETS -> List.of("etcd");
      };
    }

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** How durable a record is on the replicas when it is acknowledged. */
  public enum Flush {
    /** It is in the operating system's cache. */
    OS("os"),
    /** It was flushed to the disk. */
    EACH_COMMIT("each-commit");

    private final String name;

    Flush(String name) {
      this.name = name;
    }

    @Override
    public String toString() {
      return name;
    }
  }

  /** Topics have no default number of partitions, so the benchmark chooses one. */
  private static final int TOPIC_PARTITIONS = 8;

  /** The default of both Tidemark's and Kafka's producer. */
  static final int DEFAULT_LINGER_MS = 5;

  /** A little more than 10,000 records in five seconds, so that a p99 rests on 100 of them. */
  private static final int LATENCY_RATE = 2_100;

  /**
   * How much of each partition both systems keep while their throughput is measured. Their logs
   * then reuse the same memory pages. A virtual machine pays several times as much for a page that
   * its hypervisor has yet to provide, which would cost the faster system more.
   */
  public static final int RETENTION_MIB = 32;

  /** The number of counters or map keys, which the requests use round-robin. */
  public static final int KEYS = 1_000;

  @Parameters(index = "0", description = "${COMPLETION-CANDIDATES}")
  public Workload workload;

  @Option(names = "--size", description = "Bytes of a record's value; default: ${DEFAULT-VALUE}")
  public int size = 1024;

  @Option(
      names = "--partitions",
      description =
          "Number of partitions; default: 8 for a topic, and Tidemark's default for state machines")
  public int partitions;

  @Option(
      names = "--types",
      description = "State machine types that callers on the nodes use; default: ${DEFAULT-VALUE}")
  public int types = 1;

  @Option(
      names = "--batch",
      description = "The producers' batch size in bytes; default: that of each system")
  public int batch;

  @Option(
      names = "--linger",
      description =
          "For latency: the producers' linger in ms; default: ${DEFAULT-VALUE}, as in both systems")
  public int linger = DEFAULT_LINGER_MS;

  @Option(
      names = "--compute",
      description =
          "Microseconds that Tidemark's handler computes for each order; default: ${DEFAULT-VALUE}")
  public int compute;

  @Option(names = "--flush", description = "${COMPLETION-CANDIDATES}; default: ${DEFAULT-VALUE}")
  public Flush flush = Flush.EACH_COMMIT;

  @Option(names = "--seconds", description = "Seconds measured; default: ${DEFAULT-VALUE}")
  public int seconds = 10;

  @Option(names = "--warmup", description = "Seconds of warm-up; default: ${DEFAULT-VALUE}")
  public int warmUp = 20;

  @Option(
      names = "--rate",
      description =
          "Requests per second; default: 2100 for latency, and no limit for callers on the nodes")
  public int rate;

  @Option(
      names = "--in-flight",
      description = "Number of state machine requests in flight; default: ${DEFAULT-VALUE}")
  public int inFlight = 256;

  @Option(
      names = "--backlog",
      description = "MiB of values for the read workload; default: ${DEFAULT-VALUE}")
  public int backlog = 1024;

  @Option(
      names = "--turns",
      description = "Keeps the clusters running between runs, and adds warm-up runs")
  public boolean turns;

  @Option(
      names = "--on-nodes",
      description = "For commands: the callers run on the nodes, as for orders")
  public boolean onNodes;

  /** Set for one contestant's process: whether all commands of a request are one log entry. */
  @Option(names = "--batched", hidden = true)
  public boolean batched;

  /** Set for one contestant's process: whether its consumer commits what it has read. */
  @Option(names = "--commits", hidden = true)
  public boolean commits;

  @Option(
      names = "--directory",
      description = "Where the nodes write, removed afterwards; default: ${DEFAULT-VALUE}")
  public Path directory =
      Path.of(System.getProperty("benchmark.home", "."), "verification/benchmarks/target/cluster");

  /** Returns how many records the read workload writes first, in all partitions together. */
  int backlogRecords() {
    return (int) Math.max(1, ((long) backlog << 20) / size);
  }

  /** Parses the options that {@link #arguments} has produced into this plan. */
  public Plan parse(String... arguments) {
    new CommandLine(this).setCaseInsensitiveEnumValuesAllowed(true).parseArgs(arguments);
    return this;
  }

  /** Fills in the defaults that depend on the workload, and validates the options. */
  void check() {
    if (partitions == 0 && !workload.callsMachine()) {
      partitions = TOPIC_PARTITIONS;
    }
    onNodes |= workload == Workload.ORDERS;
    if (onNodes && workload != Workload.COMMANDS && workload != Workload.ORDERS) {
      throw new IllegalArgumentException("--on-nodes works only with commands and orders");
    }
    if (!onNodes && types > 1) {
      throw new IllegalArgumentException("--types needs callers on the nodes");
    }
    if (workload == Workload.LATENCY) {
      rate = rate == 0 ? LATENCY_RATE : rate;
    } else if (!onNodes && rate > 0) {
      throw new IllegalArgumentException(
          "--rate works only with latency, or with callers on the nodes");
    }
    if (workload.peers().contains("etcd") && flush != Flush.EACH_COMMIT) {
      throw new IllegalArgumentException("etcd always flushes: remove --flush");
    }
    requireWithin("--in-flight", inFlight, onNodes ? Nodes.COUNT : 1, 10_000);
    requireWithin("--size", size, 1, 1 << 20);
    requireWithin("--partitions", partitions, 0, 1024);
    requireWithin("--types", types, 1, 20);
    requireWithin("--batch", batch, 0, 1 << 20);
    requireWithin("--linger", linger, 0, 10_000);
    requireWithin("--compute", compute, 0, workload == Workload.ORDERS ? 100_000 : 0);
    requireWithin("--seconds", seconds, 1, 3600);
    requireWithin("--warmup", warmUp, 0, 3600);
    requireWithin("--rate", rate, 0, 1_000_000);
    requireWithin("--backlog", backlog, 1, 100_000);
  }

  private static void requireWithin(String option, int value, int least, int most) {
    if (value < least || value > most) {
      throw new IllegalArgumentException(
          "%s must be from %s to %s, and is %s".formatted(option, least, most, value));
    }
  }

  /**
   * Returns the options for another system, which gets the given number of partitions or Raft
   * groups.
   */
  public List<String> arguments(int peerPartitions) {
    return List.of(
        workload.toString(),
        "--size=" + size,
        "--partitions=" + peerPartitions,
        "--batch=" + batch,
        "--linger=" + linger,
        "--flush=" + flush,
        "--seconds=" + seconds,
        "--warmup=" + warmUp,
        "--rate=" + rate,
        "--in-flight=" + inFlight,
        "--backlog=" + backlog,
        "--turns=" + turns,
        "--on-nodes=" + onNodes);
  }
}
