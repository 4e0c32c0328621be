package io.tidemark.entities.internal.outbox;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkClient;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * The topic from which a transactional outbox reads the events that it publishes. This is either
 * the replicated journal of entities or the topic of a state machine type. The interface hides the
 * difference, so that both share the code that commits transactions and protects unpublished events
 * from compaction.
 */
public interface OutboxLog {
  /**
   * The messages to publish for the records just read, with the offset at which to resume and the
   * leader epoch of the last record.
   */
  record MessageBatch(
      long nextOffset, int leaderEpoch, List<ProducerRecord<ByteBuffer, ByteBuffer>> messages) {}

  ActorSystem<?> system();

  /** Returns the outbox's name, which is unique in the cluster. */
  String name();

  /**
   * Returns the ID of the consumer group that divides the partitions among the nodes and stores the
   * outbox's offsets.
   */
  default String groupId() {
    return GroupRequestRules.OUTBOX_PREFIX + name();
  }

  String topic();

  int partitionCount();

  /** Returns the node's client, once the node has started. */
  CompletionStage<TidemarkClient> client();

  /**
   * Registers the outbox, raises the offset from which compaction must keep its events, and returns
   * the resulting limit. The stage fails if the outbox is retired or has expired.
   */
  CompletionStage<Long> setCompactionLimit(int partition, long offset);

  /**
   * Returns the offset of the last record of an entity or state machine, ignoring internal records
   * such as compaction limits.
   */
  CompletionStage<Long> lastApplicationOffset(int partition);
}
