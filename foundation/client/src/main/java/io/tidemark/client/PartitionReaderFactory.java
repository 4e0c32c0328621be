package io.tidemark.client;

import io.tidemark.client.internal.ActorSpawner;
import io.tidemark.client.internal.transport.ClusterNodes;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.supervision.ActorFailurePolicy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Creates a client's {@link PartitionReader}s, each with its own {@link ReaderActor}. */
final class PartitionReaderFactory {
  private final ClusterNodes nodes;
  private final ActorSpawner spawner;
  private final ElasticThreadPool pool;
  private final Duration apiTimeout;

  PartitionReaderFactory(
      ClusterNodes nodes, ActorSpawner spawner, ElasticThreadPool pool, Duration apiTimeout) {
    this.pool = pool;
    this.nodes = nodes;
    this.spawner = spawner;
    this.apiTimeout = apiTimeout;
  }

  /** Starts a reader for administration, which sees all offsets up to the high watermark. */
  CompletionStage<PartitionReader> openLeaderReader(String topic, int partition) {
    return open(
        topic,
        partition,
        new ReaderActor.Source(-1, "", IsolationLevel.READ_UNCOMMITTED),
        apiTimeout);
  }

  /**
   * Starts a reader for one partition, without checking that the partition exists.
   *
   * @param timeout the timeout of each of the reader's requests, or null to wait indefinitely
   */
  CompletionStage<PartitionReader> open(
      String topic, int partition, ReaderActor.Source source, @Nullable Duration timeout) {
    if (topic == null || partition < 0) {
      return CompletableFuture.failedFuture(
          new ReadException(
              ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
              topic,
              partition,
              "the topic needs a name, and the partition must be 0 or higher"));
    }
    ReaderActor.Setup setup =
        new ReaderActor.Setup(topic, partition, source, nodes, new CompletableFuture<>());
    return spawner
        .spawn(ActorFailurePolicy.OWNER_DECIDES.supervise(ReaderActor.create(setup)))
        .thenApply(actor -> new PartitionReader(setup, timeout, actor, pool));
  }
}
