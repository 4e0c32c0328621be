package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.CLIENT_METADATA_NEVER_GOES_BACK;
import static io.tidemark.simulation.engine.ClusterInvariant.CLUSTER_RECOVERS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.CreateTopic;
import io.tidemark.internal.protocol.controller.ControllerRequest.DeleteTopic;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.SeededRandom;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * Keeps deleting a topic and creating it again while producers and consumers use it. Before most
 * deletions, it cuts one of the topic's replicas off from the other nodes, so that clients still
 * reach a node that serves the deleted topic.
 *
 * <p>Each topic that has had the name is an incarnation, numbered from 0. The clients check that
 * they never return to an earlier incarnation. One producer and one consumer share the
 * administrator's client, and must therefore also see its changes at once.
 */
public final class RecreatedTopicWorkload implements Workload {
  static final String TOPIC = "recreated";
  public static final List<String> COVERAGE =
      List.of("topic-recreated", "outdated-metadata-rejected", "request-to-deleted-topic-rejected");

  private static final long RETRY_NANOS = 100 * MS;

  /** What the administrator waits for. It repeats its request until it gets a response. */
  private enum Phase {
    CREATING,
    LOOKING_UP,
    USING,
    DELETING
  }

  private final Simulation sim;
  private final SimulatedClusterNodes admin;
  private final List<UUID> incarnations = new ArrayList<>();
  private final List<RecreatedTopicProducer> producers = new ArrayList<>();
  private final List<RecreatedTopicReader> readers = new ArrayList<>();
  private SeededRandom random;
  private CreateTopic creation;
  private Phase phase;

  /** The number of deletions that the controller has confirmed to the administrator. */
  private int deletions;

  RecreatedTopicWorkload(Simulation sim) {
    this.sim = sim;
    this.admin = new SimulatedClusterNodes(sim);
  }

  @Override
  public void start(SeededRandom seeded) {
    random = seeded;
    for (SimulatedClusterNodes client : List.of(admin, new SimulatedClusterNodes(sim))) {
      producers.add(new RecreatedTopicProducer(sim, this, client));
      readers.add(new RecreatedTopicReader(sim, this, client));
    }
    beginIncarnation();
    retryPeriodically();
    producers.forEach(RecreatedTopicProducer::start);
    readers.forEach(RecreatedTopicReader::start);
  }

  /** Returns the number of the incarnation to which this partition and its records belong. */
  int incarnationOf(PartitionId partition) {
    return incarnations.indexOf(partition.topicId());
  }

  /** Returns the first incarnation that this client has not deleted itself. */
  int firstIncarnationFor(SimulatedClusterNodes client) {
    return client == admin ? deletions : 0;
  }

  private void beginIncarnation() {
    // A single replica can acknowledge writes even while it is cut off from the other nodes.
    int replicas = random.oneOf(List.of(1, 3));
    creation = new CreateTopic(random.uuid(), TOPIC, /* partitions= */ 1, replicas, Map.of());
    incarnations.add(creation.topicId());
    enter(Phase.CREATING);
  }

  private void enter(Phase next) {
    phase = next;
    sendRequest();
  }

  private void retryPeriodically() {
    sim.clients.after(
        RETRY_NANOS,
        "the administrator retries",
        () -> {
          sendRequest();
          retryPeriodically();
        });
  }

  private void sendRequest() {
    UUID id = creation.topicId();
    switch (phase) {
      case CREATING ->
          admin.sendChange(
              creation,
              response -> {
                if (isWaiting(Phase.CREATING, id) && response.error() == ErrorCode.NONE) {
                  enter(Phase.LOOKING_UP);
                }
              });
      case LOOKING_UP ->
          admin.lookUp(
              TOPIC,
              described -> {
                if (isWaiting(Phase.LOOKING_UP, id)) {
                  checkShowsOwnTopic(described);
                  phase = Phase.USING;
                  sim.clients.after(random.below(700 * MS), "the topic is old", this::delete);
                }
              });
      case DELETING ->
          admin.sendChange(
              new DeleteTopic(TOPIC, id),
              response -> {
                if (isWaiting(Phase.DELETING, id) && response.error() == ErrorCode.NONE) {
                  deletions++;
                  sim.coverage.count("topic-recreated");
                  beginIncarnation();
                }
              });
      case USING -> {}
    }
  }

  private boolean isWaiting(Phase expected, UUID id) {
    return phase == expected && creation.topicId().equals(id);
  }

  private void checkShowsOwnTopic(TopicDescribed described) {
    if (!creation.topicId().equals(described.topicId())) {
      throw new InvariantViolation(
          CLIENT_METADATA_NEVER_GOES_BACK,
          "a client has created the topic %s, but its next lookup finds %s"
              .formatted(creation.topicId(), described.topicId()));
    }
  }

  private void delete() {
    if (sim.faults.isHealed()) {
      return;
    }
    PartitionState state = sim.invariants.image().partition(new PartitionId(creation.topicId(), 0));
    if (random.happens(0.6)) {
      sim.network.isolate(random.oneOf(state.replicas()), 300 * MS + random.below(1_200 * MS));
    }
    enter(Phase.DELETING);
  }

  @Override
  public String describePending() {
    return phase == Phase.USING ? null : "the recreated topic's administrator is still " + phase;
  }

  /**
   * Waits until every producer has written to the last incarnation, and every consumer reads it.
   */
  @Override
  public void probe() {
    int last = incarnations.size() - 1;
    sim.await(
        CLUSTER_RECOVERS,
        () -> {
          boolean hasArrived =
              producers.stream().allMatch(it -> it.incarnation() == last)
                  && readers.stream().allMatch(it -> it.incarnation() == last);
          return hasArrived || sim.invariants.isAnyOffline(TOPIC)
              ? null
              : "a client has not reached the last incarnation of the recreated topic";
        });
    producers.forEach(RecreatedTopicProducer::stop);
  }
}
