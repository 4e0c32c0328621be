package io.tidemark.entities.internal.outbox;

import akka.NotUsed;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.PartitionReader;
import io.tidemark.cluster.internal.hosting.OutboxPartitions;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.readers.ReaderId;
import io.tidemark.machines.internal.OutboxClient;
import io.tidemark.machines.internal.StartedMachineType;
import io.tidemark.machines.internal.core.OutboxCalls;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;

/**
 * Lets a transactional outbox read the events of one state machine type, in order to publish them
 * to other topics exactly once (E14).
 *
 * <p>It reads the type's topic like any consumer, and a replica serves such a read even if the
 * outbox has expired and compaction has removed its events. So before this class passes on records
 * that follow a gap in the offsets, it asks the leader whether the outbox is still active.
 */
public final class MachineOutboxLog<M> implements OutboxLog<M> {
  /** Limits how many fetched records wait to share one request to the leader. */
  private static final int MAX_BATCH_BYTES = 256 << 10;

  private static final long RECORD_OVERHEAD_BYTES = 256;

  private final StartedMachineType type;
  private final OutboxClient partitions;
  private final BiFunction<String, Object, List<M>> toMessages;
  private final Map<Integer, Long> lastApplicationOffsets = new ConcurrentHashMap<>();

  public MachineOutboxLog(
      StartedMachineType type, String name, BiFunction<String, Object, List<M>> toMessages) {
    this.type = type;
    this.partitions = type.outboxClient(name);
    this.toMessages = toMessages;
  }

  @Override
  public OutboxPartitions partitions() {
    return partitions;
  }

  @Override
  public ReaderId readerId() {
    return OutboxCalls.readerId(partitions.outboxName());
  }

  @Override
  public CompletionStage<Long> lastApplicationOffset(int partition) {
    return CompletableFuture.completedFuture(lastApplicationOffsets.getOrDefault(partition, 0L));
  }

  @Override
  public RuntimeException invalidRequest(String message) {
    return type.sender().exceptions().create(ErrorCode.INVALID_REQUEST, false, message);
  }

  @Override
  public Source<Entry<M>, NotUsed> read(int partition, long committedOffset, int leaderEpoch) {
    // The previous owner may have crashed after its commit, before advancing the compaction limit.
    lastApplicationOffsets.put(partition, committedOffset);
    CompletionStage<PartitionReader> reader =
        Node.of(type.system()).client().reader(partitions.topic(), partition);
    CompletionStage<Long> start =
        partitions.findResumeOffset(partition, committedOffset, leaderEpoch);
    return Source.completionStage(reader.thenCombine(start, this::readWhileActive))
        .flatMapConcat(records -> records)
        .map(this::toEntry)
        .watchTermination(
            (started, ended) -> {
              ForeignStages.detach(ended)
                  .whenComplete((done, failure) -> reader.thenAccept(PartitionReader::stop));
              return started;
            });
  }

  /** Returns the records from an offset on, and fails if the outbox is retired or has expired. */
  private Source<ConsumerRecord<ByteBuffer, ByteBuffer>, NotUsed> readWhileActive(
      PartitionReader reader, long startOffset) {
    ByteBuffer registrationKey = OutboxCalls.registrationKey(readerId());
    AtomicLong nextOffset = new AtomicLong(startOffset);
    return reader
        .source(startOffset)
        .batchWeighted(
            MAX_BATCH_BYTES,
            it -> RECORD_OVERHEAD_BYTES + (it.value() == null ? 0 : it.value().remaining()),
            first -> new ArrayList<>(List.of(first)),
            (batch, next) -> {
              batch.add(next);
              return batch;
            })
        .mapAsync(
            1,
            batch -> {
              var last = batch.get(batch.size() - 1);
              long offsetCount = last.offset() + 1 - nextOffset.getAndSet(last.offset() + 1);
              if (offsetCount == batch.size()
                  && batch.stream().noneMatch(it -> registrationKey.equals(it.key()))) {
                return CompletableFuture.completedFuture(batch);
              }
              // An outbox that is active now has lost no events in records that it fetched earlier.
              return setCompactionLimit(last.partition(), 0).thenApply(limit -> batch);
            })
        .mapConcat(batch -> batch);
  }

  private Entry<M> toEntry(ConsumerRecord<ByteBuffer, ByteBuffer> record) {
    ByteBuffer key =
        Objects.requireNonNull(record.key(), "every record in a state machine topic has a key");
    if (MachineRecords.isMachineKey(key)) {
      lastApplicationOffsets.put(record.partition(), record.offset());
    }
    Payload payload = MachineRecords.eventOf(record.value(), record.headers());
    if (payload == null) {
      return new Entry<>(record.offset() + 1, record.leaderEpoch(), List.of());
    }
    String machineId = StandardCharsets.UTF_8.decode(key.duplicate()).toString();
    Event<M> event =
        new Event<>(
            machineId,
            StreamLinkHeader.requireIn(record.headers()).sequenceNr(),
            record.offset(),
            () -> toMessages.apply(machineId, type.logic().decodeEvent(payload)),
            /* isPurged= */ () -> CompletableFuture.completedFuture(false));
    return new Entry<>(record.offset() + 1, record.leaderEpoch(), List.of(event));
  }
}
