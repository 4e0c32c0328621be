package io.tidemark.entities.internal.outbox;

import akka.actor.typed.ActorSystem;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkClient;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** The topic whose events one outbox publishes: a journal, or a type of machine. */
public interface OutboxLog {
  /** The messages of the records below an offset, and the leader epoch of the last record. */
  record Read(long offset, int epoch, List<ProducerRecord<ByteBuffer, ByteBuffer>> messages) {}

  ActorSystem<?> system();

  /** Of the outbox, and unique in the cluster. */
  String name();

  default String group() {
    return GroupRequestRules.OUTBOX_PREFIX + name();
  }

  String topic();

  int partitions();

  /** Completes when the node has started. */
  CompletionStage<TidemarkClient> client();

  /** Returns the held offset, which never decreases. A negative offset removes the hold. */
  CompletionStage<Long> hold(int partition, long offset);

  /** The offset of the last record that the application has caused. */
  CompletionStage<Long> lastEntry(int partition);
}
