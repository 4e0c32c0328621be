package io.tidemark.client;

import io.tidemark.client.internal.ClusterNodes;
import io.tidemark.client.internal.Spawner;
import io.tidemark.common.ErrorCode;
import io.tidemark.dispatch.ElasticPool;
import io.tidemark.supervision.OnFailure;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Starts the readers of one client. */
final class PartitionReaders {
  private final ClusterNodes nodes;
  private final Spawner spawner;
  private final ElasticPool pool;
  private final Duration apiTimeout;

  PartitionReaders(ClusterNodes nodes, Spawner spawner, ElasticPool pool, Duration apiTimeout) {
    this.pool = pool;
    this.nodes = nodes;
    this.spawner = spawner;
    this.apiTimeout = apiTimeout;
  }

  CompletionStage<PartitionReader> ofLeader(String topic, int partition) {
    return open(topic, partition, new ReaderActor.Source(-1, ""), apiTimeout);
  }

  /**
   * @param timeout time limit for each call of the reader; null for none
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
        .spawn(OnFailure.OWNER_DECIDES.supervise(ReaderActor.create(setup)))
        .thenApply(actor -> new PartitionReader(setup, timeout, actor, pool));
  }
}
