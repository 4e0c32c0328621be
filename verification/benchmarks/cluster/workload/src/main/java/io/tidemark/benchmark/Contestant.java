package io.tidemark.benchmark;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Describes how to run a {@link Plan} on one of the compared systems, or on one build of Tidemark.
 *
 * @param cluster the properties that are fixed when the cluster starts. Contestants that agree in
 *     them can share a running cluster, which saves its warm-up
 * @param command starts the {@link ContestantProcess}
 * @param turn the line of input that makes the running process measure this plan
 */
record Contestant(List<?> cluster, List<String> command, String turn) {
  static final String TIDEMARK = "tidemark";
  static final String COMMITTABLE = "tidemark-committable";
  static final String THREE_PARTITIONS = "tidemark-3-partitions";
  static final String BASELINE_PREFIX = "baseline-";
  static final String KAFKA_COMMITTING = "kafka-committing";
  static final String KAFKA_UNFLUSHED = "kafka-unflushed";
  static final String JRAFT_BATCHED = "jraft-batched";
  static final String JRAFT_GROUPS = "jraft-groups";

  /** Returns another system, with the given number of partitions or Raft groups. */
  static Contestant peer(String name, Path home, Plan plan, int partitions) {
    String system = name.split("-")[0];
    Path target = home.resolve("verification/benchmarks/cluster").resolve(system).resolve("target");
    List<String> options = new ArrayList<>(plan.arguments(partitions));
    if (name.equals(KAFKA_UNFLUSHED)) {
      options.set(options.indexOf("--flush=" + plan.flush), "--flush=" + Plan.Flush.OS);
    }
    options.add("--commits=" + name.equals(KAFKA_COMMITTING));
    options.add("--batched=" + name.equals(JRAFT_BATCHED));
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xms1g",
                "-Xmx1g",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
                "-cp",
                target.resolve("classes") + ":" + target.resolve("lib") + "/*",
                "io.tidemark.benchmark." + system + ".Main",
                "--directory=" + plan.directory));
    command.addAll(options);
    List<?> cluster =
        switch (plan.workload) {
          case THROUGHPUT, READ -> command;
          // Kafka's flush policy is a setting of the topic, and each turn has a new one.
          case LATENCY -> List.of(name, plan.workload, plan.size);
          default -> List.of(name, partitions, plan.flush, plan.size);
        };
    return new Contestant(cluster, command, String.join(" ", options));
  }

  /** Returns the build of Tidemark that is checked out in the given directory. */
  static Contestant tidemark(String name, Path home, Plan plan) {
    List<String> command =
        new ArrayList<>(
            List.of(
                home.resolve("bin/tidemark").toString(),
                "bench",
                plan.workload.callsMachine() ? "machines" : plan.workload.toString(),
                "--flush=" + plan.flush,
                "--directory=" + plan.directory,
                "--json"));
    if (plan.turns) {
      command.add("--turns");
    }
    List<String> load = loadOptions(plan, name.equals(THREE_PARTITIONS) ? 3 : plan.partitions);
    command.addAll(load);
    if (plan.workload.callsMachine()) {
      command.add("--callers=0");
      // Callers on the nodes start the types that each turn needs, but a client uses the types
      // with which the cluster was started.
      if (plan.onNodes && plan.turns) {
        command.removeAll(load);
      }
      List<?> cluster = List.of(home, plan.flush, plan.onNodes ? 0 : plan.partitions);
      return new Contestant(cluster, command, String.join(" ", load));
    }
    if (plan.workload == Plan.Workload.LATENCY) {
      return new Contestant(
          List.of(home, plan.workload, plan.flush), command, String.join(" ", load));
    }
    String source = name.equals(COMMITTABLE) ? "committable" : "plain";
    if (plan.workload == Plan.Workload.READ && !plan.turns) {
      command.add("--source=" + source);
    }
    return new Contestant(command, command, source);
  }

  /** Leaves out what the plan does not specify, so that each build uses its own defaults. */
  private static List<String> loadOptions(Plan plan, int partitions) {
    List<String> options =
        new ArrayList<>(
            List.of("--size=" + plan.size, "--seconds=" + plan.seconds, "--warmup=" + plan.warmUp));
    if (partitions > 0) {
      options.add("--partitions=" + partitions);
    }
    if (plan.batch > 0) {
      options.add("--batch=" + plan.batch);
    }
    if (plan.rate > 0) {
      options.add("--rate=" + plan.rate);
    }
    if (plan.compute > 0) {
      options.add("--compute=" + plan.compute);
    }
    if (plan.workload.callsMachine()) {
      options.add("--calls=" + plan.workload);
      options.add("--in-flight=" + plan.inFlight);
      options.add("--on-nodes=" + plan.onNodes);
      options.add("--types=" + plan.types);
    } else if (plan.workload == Plan.Workload.READ) {
      options.add("--backlog=" + plan.backlog);
    } else if (plan.workload == Plan.Workload.LATENCY) {
      options.add("--linger=" + plan.linger);
    } else {
      options.add("--retention=" + Plan.RETENTION_MIB);
    }
    return options;
  }
}
