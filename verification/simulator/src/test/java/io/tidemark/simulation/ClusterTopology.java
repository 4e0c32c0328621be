package io.tidemark.simulation;

import io.tidemark.internal.controller.ControllerSettings;
import io.tidemark.internal.controller.healing.HealingSettings;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.quorum.model.QuorumSettings;
import io.tidemark.internal.replication.ReplicaSettings;
import io.tidemark.simulation.engine.SeededRandom;
import io.tidemark.simulation.plan.SimulationFeature;
import io.tidemark.simulation.plan.SimulationProfile;
import io.tidemark.simulation.plan.WorkloadAndFaultMix;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The size, topics and settings of a simulated cluster, drawn at random from the run's seed. Most
 * runs get very short timeouts and small limits, so that a few thousand steps reach cases that are
 * rare with the defaults.
 *
 * @param nodes the number of nodes, with IDs from 1; each is a broker and copies the metadata log
 * @param voters how many nodes, counted from node 1, vote in the controller quorum
 * @param eachCommit whether a partition's write is flushed before it completes; the metadata log
 *     always is
 * @param topics the topics that are created at the start
 * @param throttleBytes each node's limit for replicas that are out of sync, in bytes per second; 0
 *     for none
 * @param catchUps how many of a node's lagging replicas may fetch at once
 */
public record ClusterTopology(
    int nodes,
    int voters,
    boolean eachCommit,
    List<TopicSpec> topics,
    long throttleBytes,
    int catchUps,
    ReplicaSettings replication,
    QuorumSettings quorum,
    ControllerSettings controller) {

  static final long RETENTION_CHECK_MS = 400;

  /** The names of plain topics begin with this. */
  static final String PLAIN_TOPIC_PREFIX = "records";

  private static final String UNLIMITED_RETENTION = "unlimited";
  private static final int HOST_PREFIX_LENGTH = "host".length();

  record TopicSpec(
      String name,
      int partitions,
      int replicas,
      int minInsync,
      boolean unclean,
      String retentionTime,
      Map<String, String> compaction) {
    /** Describes a topic that keeps all its records, and allows no unclean elections. */
    static TopicSpec keepingAll(String name, int partitions, int replicas, int minInsync) {
      return new TopicSpec(
          name,
          partitions,
          replicas,
          minInsync,
          /* unclean= */ false,
          UNLIMITED_RETENTION,
          Map.of());
    }

    /** Returns the topic's settings sorted by name, so that every replay prints the same text. */
    Map<String, String> configs() {
      Map<String, String> all = new TreeMap<>(compaction);
      all.putAll(
          Map.of(
              TopicConfig.MIN_INSYNC_REPLICAS,
              String.valueOf(minInsync),
              TopicConfig.UNCLEAN_LEADER_ELECTION,
              String.valueOf(unclean),
              TopicConfig.MAX_MESSAGE_BYTES,
              "2048",
              TopicConfig.RETENTION_TIME,
              retentionTime));
      if (TopicName.hasStandbys(name)) {
        all.remove(TopicConfig.MAX_MESSAGE_BYTES);
      }
      return all;
    }
  }

  static ClusterTopology of(WorkloadAndFaultMix mix, SeededRandom random) {
    if (mix.has(SimulationFeature.LINKS)) {
      return withoutTopics(random.oneOf(List.of(1, 3, 3, 3, 4, 5, 5, 5, 5)), random);
    }

    if (mix.has(SimulationFeature.DISKS)) {
      return withDefaults(
          3 + random.below(4) / 3, random.oneOf(List.of(1, 4)), 2 + random.below(5) / 4);
    }
    int nodes = 3 + random.below(3) / 2 + random.below(4) / 3;
    nodes = mix.has(SimulationFeature.SCRIPTED) ? 3 : nodes;
    int voters = nodes == 5 && random.happens(0.3) ? 5 : 3;
    boolean heals = mix.has(SimulationFeature.OPERATIONS);
    List<TopicSpec> topics = topics(mix, heals ? 3 : nodes, random);
    if (mix.has(SimulationFeature.ENDLESS)) {
      return withDefaults(nodes, /* partitions= */ 1, /* minInsync= */ 2).withTopics(topics);
    }
    boolean oneBatchAFetch = random.happens(0.4);
    int fetchBytes = oneBatchAFetch ? 1 : 1 << 16;
    long lagMs = 200 + random.below(400);
    int pendingBytes =
        topics.stream().allMatch(it -> it.name().startsWith(PLAIN_TOPIC_PREFIX))
                && random.happens(0.2)
            ? 500
            : 1 << 20;
    return new ClusterTopology(
        heals ? NodeLifecycleFaults.NODES : nodes,
        heals ? 3 : voters,
        /* eachCommit= */ random.happens(0.5),
        topics,
        /* throttleBytes= */ mix.has(SimulationFeature.ODD) && random.happens(0.2) ? 2_000 : 0,
        /* catchUps= */ random.happens(0.5) ? 1 : 8,
        new ReplicaSettings(
            fetchBytes,
            /* fetchMaxWaitMs= */ 80,
            /* fetchMinBytes= */ 1,
            lagMs,
            /* requestTimeoutMs= */ 150,
            /* retryBackoffMs= */ 20,
            pendingBytes,
            RETENTION_CHECK_MS,
            /* slowFollowerTimeMaxMs= */ lagMs % 2 == 0 ? 60 : lagMs * 2,
            /* flushTimeMaxMs= */ 400),
        new QuorumSettings(
            /* electionTimeoutMs= */ 120,
            /* fetchTimeoutMs= */ 250,
            /* requestTimeoutMs= */ 120,
            /* fetchMaxWaitMs= */ 80,
            /* retryBackoffMs= */ 20,
            /* helloIntervalMs= */ 80,
            /* fetchMaxBytes= */ random.happens(0.4) && !heals ? 1 : 1 << 16,
            /* snapshotIntervalBytes= */ random.happens(0.6) ? 500 + random.below(4_000) : 4 << 20,
            /* singleNodeBootstrapDelayMs= */ 0),
        new ControllerSettings(
            Duration.ofMillis(900),
            /* maxPendingReplies= */ random.happens(0.2) ? 3 : 1_000,
            /* maxBatchRecords= */ 1 + (int) (lagMs % 3),
            Duration.ofMillis(1_500),
            Map.of(),
            !heals
                ? HealingSettings.DEFAULT
                : new HealingSettings(
                    Duration.ofMillis(600),
                    Duration.ofMillis(300),
                    Duration.ofMillis(100),
                    Duration.ZERO),
            mix.has(SimulationFeature.UPGRADES) && random.happens(0.3)
                ? Duration.ofMillis(500)
                : ControllerSettings.NEVER));
  }

  /**
   * Draws a cluster without topics, for testing leases. The quorum's fetches are large, so that its
   * members keep up with the metadata.
   */
  private static ClusterTopology withoutTopics(int nodes, SeededRandom random) {
    ClusterTopology usual = of(SimulationProfile.LEASES.mix(random), random);
    return new ClusterTopology(
        nodes,
        nodes == 5 && random.happens(0.2) ? 5 : Math.min(3, nodes),
        /* eachCommit= */ true,
        /* topics= */ List.of(),
        /* throttleBytes= */ 0,
        usual.catchUps(),
        usual.replication(),
        new QuorumSettings(
            /* electionTimeoutMs= */ 120,
            /* fetchTimeoutMs= */ 250,
            /* requestTimeoutMs= */ 120,
            /* fetchMaxWaitMs= */ 80,
            /* retryBackoffMs= */ 20,
            /* helloIntervalMs= */ 80,
            /* fetchMaxBytes= */ 1 << 16,
            /* snapshotIntervalBytes= */ 4_000,
            /* singleNodeBootstrapDelayMs= */ 0),
        usual.controller());
  }

  /**
   * Describes a cluster with the default settings and two topics. The first has three replicas, and
   * the second has one unreplicated partition per node.
   */
  static ClusterTopology withDefaults(int nodes, int partitions, int minInsync) {
    return new ClusterTopology(
        nodes,
        /* voters= */ 3,
        /* eachCommit= */ true,
        List.of(
            TopicSpec.keepingAll("topic0", partitions, /* replicas= */ 3, minInsync),
            TopicSpec.keepingAll(
                "single", /* partitions= */ nodes, /* replicas= */ 1, /* minInsync= */ 1)),
        /* throttleBytes= */ 0,
        /* catchUps= */ 8,
        ReplicaSettings.DEFAULT,
        QuorumSettings.DEFAULT,
        ControllerSettings.DEFAULT);
  }

  private static List<TopicSpec> topics(WorkloadAndFaultMix mix, int nodes, SeededRandom random) {
    List<TopicSpec> topics = new ArrayList<>();
    if (mix.has(SimulationFeature.TRANSACTIONS)) {
      topics.add(topic(TransactionChecker.TOPIC, mix, nodes, random));
    }
    if (mix.has(SimulationFeature.MACHINES)) {
      topics.add(topicWithStandbys(MachineChecker.TOPIC, mix, random));
    }
    if (mix.has(SimulationFeature.LISTS)) {
      topics.add(topicWithStandbys(AccountChecker.TOPIC, mix, random));
    }
    if (mix.has(SimulationFeature.JOURNAL)) {
      topics.add(topicWithStandbys(TopicName.JOURNAL, mix, random));
    }
    if (mix.has(SimulationFeature.RECORDS)) {
      for (int i = topics.isEmpty() ? random.below(2) : 0; i >= 0; i--) {
        topics.add(topic(PLAIN_TOPIC_PREFIX + i, mix, nodes, random));
      }
    }
    return topics;
  }

  private static TopicSpec topicWithStandbys(
      String name, WorkloadAndFaultMix mix, SeededRandom random) {
    int partitions = mix.has(SimulationFeature.SCRIPTED) || random.happens(0.7) ? 1 : 2;
    return new TopicSpec(
        name,
        partitions,
        /* replicas= */ 3,
        /* minInsync= */ 2,
        /* unclean= */ false,
        UNLIMITED_RETENTION,
        Map.of(TopicConfig.DELETE_RETENTION, "0"));
  }

  private static TopicSpec topic(
      String name, WorkloadAndFaultMix mix, int nodes, SeededRandom random) {
    if (mix.has(SimulationFeature.SCRIPTED)) {
      return TopicSpec.keepingAll(name, /* partitions= */ 3, /* replicas= */ 3, /* minInsync= */ 2);
    }
    int replicas = random.happens(0.15) ? 2 : Math.min(nodes, 3 + random.below(5) / 4);
    boolean unclean =
        mix.has(SimulationFeature.UNCLEAN)
            || mix.has(SimulationFeature.ODD)
                && random.happens(mix.has(SimulationFeature.COMPACTION) ? 0.4 : 0.25);
    int minInsync = unclean && random.happens(0.7) ? 1 : 1 + random.below(Math.min(3, replicas));
    String retention =
        mix.has(SimulationFeature.ODD) && random.happens(0.2) ? "700 ms" : UNLIMITED_RETENTION;
    return new TopicSpec(
        name,
        name.equals(TransactionChecker.TOPIC) ? 2 : 1 + random.below(2),
        replicas,
        minInsync,
        unclean,
        retention,
        mix.has(SimulationFeature.ARCHIVE) && random.happens(0.55)
            ? sizeRetention(random)
            : mix.has(SimulationFeature.COMPACTION) ? compaction(random) : Map.of());
  }

  /** Draws a size limit for a topic, so that its retention has to wait for uploads. */
  private static Map<String, String> sizeRetention(SeededRandom random) {
    return Map.of(
        TopicConfig.RETENTION_BYTES, random.oneOf(List.of("unlimited", "unlimited", "3000")));
  }

  /**
   * Draws the settings of a compacted topic. If it gets no maximum compaction lag, most of its
   * passes happen at a client's request.
   */
  private static Map<String, String> compaction(SeededRandom random) {
    return Map.of(
        TopicConfig.CLEANUP_POLICY, "compact,delete",
        TopicConfig.DELETE_RETENTION, random.oneOf(List.of("0", "0", "200")),
        TopicConfig.MIN_COMPACTION_LAG, random.oneOf(List.of("0", "0", "0", "150")),
        TopicConfig.MAX_COMPACTION_LAG,
            random.oneOf(List.of("800", "2000", "2000", "" + Long.MAX_VALUE)));
  }

  ClusterTopology withTopics(List<TopicSpec> others) {
    return new ClusterTopology(
        nodes,
        voters,
        eachCommit,
        others,
        throttleBytes,
        catchUps,
        replication,
        quorum,
        controller);
  }

  TopicSpec topic(String name) {
    return topics.stream().filter(it -> it.name().equals(name)).findAny().orElseThrow();
  }

  boolean hasRetention() {
    return topics.stream().anyMatch(topic -> !topic.retentionTime().equals(UNLIMITED_RETENTION));
  }

  public static String address(int id) {
    return "host" + id + ":1";
  }

  static int idOf(String address) {
    return address.charAt(HOST_PREFIX_LENGTH) - '0';
  }

  List<String> voterAddresses() {
    return IntStream.rangeClosed(1, voters).mapToObj(ClusterTopology::address).toList();
  }
}
