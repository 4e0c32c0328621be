package io.tidemark.client;

import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.CompactionRequestActor.Target;
import io.tidemark.client.internal.ActorSpawner;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.client.internal.transport.TopicLookupThrottle;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Implements the admin operation that compacts a topic immediately. Every replica compacts its own
 * log, so this class starts a {@link CompactionRequestActor} for each replica and collects the
 * results.
 */
final class CompactionAdmin {
  /**
   * The maximum number of concurrent requests. A node runs one compaction pass at a time, so more
   * requests would only wait.
   */
  private static final int PARALLELISM = 16;

  private final ActorSystem<?> system;
  private final ClusterNodes nodes;
  private final ActorSpawner spawner;
  private final PartitionReaderFactory readers;
  private final Duration apiTimeout;

  CompactionAdmin(
      ActorSystem<?> system,
      ClusterNodes nodes,
      ActorSpawner spawner,
      PartitionReaderFactory readers,
      Duration apiTimeout) {
    this.system = system;
    this.nodes = nodes;
    this.spawner = spawner;
    this.readers = readers;
    this.apiTimeout = apiTimeout;
  }

  CompletionStage<CompactionResult> compact(String name, TopicDescription topic) {
    return Source.range(0, topic.partitions().size() - 1)
        .mapAsync(
            TopicLookupThrottle.CONCURRENT_READERS,
            partition -> findReplicasToCompact(name, topic, partition))
        .mapConcat(targets -> targets)
        .mapAsync(PARALLELISM, target -> compact(target, topic))
        .runWith(ForeignStages.detachSink(Sink.seq()), system)
        .thenApply(Results.Compaction::new);
  }

  /**
   * Returns a partition's replicas, each with the leader's current high watermark, which the
   * replica must reach before it compacts.
   */
  private CompletionStage<List<Target>> findReplicasToCompact(
      String name, TopicDescription topic, int partition) {
    PartitionId id = new PartitionId(topic.topicId(), partition);
    return readers
        .openLeaderReader(name, partition)
        .thenCompose(
            leader -> leader.latest().whenComplete((highWatermark, failure) -> leader.stop()))
        .thenApply(
            highWatermark ->
                topic.partitions().get(partition).replicas().stream()
                    .map(broker -> new Target(name, id, broker, highWatermark))
                    .toList());
  }

  private CompletionStage<CompactionResult.Replica> compact(Target target, TopicDescription topic) {
    String address =
        topic.unfenced().contains(target.broker()) ? topic.brokers().get(target.broker()) : null;
    CompletableFuture<CompactionResult.Replica> result = new CompletableFuture<>();
    return spawner
        .spawn(
            ActorFailurePolicy.OWNER_DECIDES.supervise(
                CompactionRequestActor.create(target, address, nodes, apiTimeout, result)))
        .thenCompose(started -> result);
  }
}
