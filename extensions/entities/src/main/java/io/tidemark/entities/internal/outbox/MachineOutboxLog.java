package io.tidemark.entities.internal.outbox;

import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.OwnedPartition;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.internal.hosting.Readers;
import io.tidemark.cluster.internal.hosting.TopicDeclaration;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.entities.internal.handler.EventHandlerRunner;
import io.tidemark.entities.internal.handler.EventRetrier;
import io.tidemark.entities.internal.handler.EventRetrier.Outcome;
import io.tidemark.entities.internal.handler.EventRetrier.Status;
import io.tidemark.entities.internal.handler.ReaderRestarter;
import io.tidemark.entities.internal.handler.SerialHandlerInvoker;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.format.StreamLinkHeader;
import io.tidemark.internal.protocol.group.GroupRequestRules;
import io.tidemark.internal.readers.Registration;
import io.tidemark.machines.internal.OutboxClient;
import io.tidemark.machines.internal.StartedMachineType;
import io.tidemark.machines.internal.core.model.MachineRecords;
import io.tidemark.machines.internal.core.model.Payload;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Lets a transactional outbox read the events of one state machine type, in order to publish them
 * to other topics exactly once (E14).
 *
 * <p>It reads the type's topic, skips records that are not events, and calls the application's
 * function to turn each event into the records to publish. If that fails, only the event's
 * partition waits, until a retry succeeds or an operator skips the event.
 */
public final class MachineOutboxLog implements OutboxLog {
  private final StartedMachineType type;
  private final TopicDeclaration topicDeclaration;
  private final OutboxClient outbox;
  private final SerialHandlerInvoker invoker;
  private final Map<Integer, Long> lastApplicationOffsets = new ConcurrentHashMap<>();

  public MachineOutboxLog(StartedMachineType type, String name) {
    TopicDeclaration declaration = type.declaredTopic();
    if (declaration == null) {
      throw new IllegalArgumentException(
          "outbox '%s' must run on the nodes; use Machines.get, not Machines.connect"
              .formatted(name));
    }
    this.type = type;
    this.topicDeclaration = declaration;
    this.outbox = new OutboxClient(type.sender(), ReaderRestarter.requireValidName(name));
    this.invoker =
        new SerialHandlerInvoker(
            ApplicationDispatcher.pool(type.system()), EventHandlerRunner.HANDLER_TIME_LIMIT);
  }

  @Override
  public ActorSystem<?> system() {
    return type.system();
  }

  @Override
  public String name() {
    return GroupRequestRules.machineOutboxName(outbox.outboxName(), topic());
  }

  @Override
  public String topic() {
    return topicDeclaration.topic();
  }

  @Override
  public int partitionCount() {
    return topicDeclaration.partitions();
  }

  @Override
  public CompletionStage<TidemarkClient> client() {
    return CompletableFuture.completedFuture(Node.of(system()).client());
  }

  @Override
  public CompletionStage<Long> setCompactionLimit(int partition, long offset) {
    return outbox.setCompactionLimit(partition, offset);
  }

  /** Retires the outbox in all partitions, and deletes its offsets. */
  public CompletionStage<?> retire() {
    return new Readers(Node.of(system()))
        .setOutboxStatus(
            topic(),
            partitionCount(),
            outbox.outboxName(),
            Registration.Status.RETIRED,
            partition -> outbox.setStatus(partition, Registration.Status.RETIRED));
  }

  @Override
  public CompletionStage<Long> lastApplicationOffset(int partition) {
    return CompletableFuture.completedFuture(lastApplicationOffsets.getOrDefault(partition, 0L));
  }

  public SerialHandlerInvoker invoker() {
    return invoker;
  }

  /** Stores an operator's decision to skip an event that the outbox keeps failing to publish. */
  public CompletionStage<Done> skip(String machineId, long sequenceNr) {
    return outbox.skipEvent(machineId, sequenceNr);
  }

  /** Returns the endless stream of one partition's messages. Materialize it only once. */
  public Source<MessageBatch, NotUsed> read(
      OwnedPartition ownedPartition,
      BiFunction<String, Object, List<ProducerRecord<ByteBuffer, ByteBuffer>>> toMessages) {
    int partition = ownedPartition.partition().partition();
    // The previous owner may have crashed after its commit, before advancing the compaction limit.
    lastApplicationOffsets.put(partition, ownedPartition.startOffset());
    EventRetrier retrier =
        new EventRetrier(system(), invoker, "outbox/" + outbox.outboxName(), topic(), partition);
    CompletionStage<PartitionReader> reader = Node.of(system()).client().reader(topic(), partition);
    return Source.completionStage(
            reader.thenCombine(
                outbox.findResumeOffset(
                    partition, ownedPartition.startOffset(), ownedPartition.startEpoch()),
                PartitionReader::source))
        .flatMapConcat(records -> records)
        .mapAsync(1, record -> convertRecord(retrier, record, toMessages))
        .watchTermination(
            (started, ended) -> {
              ForeignStages.detach(ended)
                  .whenComplete(
                      (done, failure) -> {
                        retrier.stop();
                        reader.thenAccept(PartitionReader::stop);
                      });
              return started;
            });
  }

  /**
   * Returns the messages to publish for one record, and retries until the application's function
   * succeeds or the event is skipped. A record that is not an event has no messages.
   */
  private CompletionStage<MessageBatch> convertRecord(
      EventRetrier retrier,
      ConsumerRecord<ByteBuffer, ByteBuffer> record,
      BiFunction<String, Object, List<ProducerRecord<ByteBuffer, ByteBuffer>>> toMessages) {
    ByteBuffer key =
        Objects.requireNonNull(record.key(), "every record in a state machine topic has a key");
    if (MachineRecords.isMachineKey(key)) {
      lastApplicationOffsets.put(record.partition(), record.offset());
    } else if (outbox.isRetiredBy(key, record.value())) {
      throw new IllegalStateException("outbox '%s' was retired".formatted(outbox.outboxName()));
    }
    long nextOffset = record.offset() + 1;
    Payload payload = MachineRecords.eventOf(record.value(), record.headers());
    if (payload == null) {
      return CompletableFuture.completedFuture(
          new MessageBatch(nextOffset, record.leaderEpoch(), List.of()));
    }
    String machineId = StandardCharsets.UTF_8.decode(key.duplicate()).toString();
    long sequenceNr = StreamLinkHeader.requireIn(record.headers()).sequenceNr();
    var event =
        new MachineEvent<>(
            () -> toMessages.apply(machineId, type.logic().decodeEvent(payload)),
            () -> outbox.reportFailure(machineId, sequenceNr, record.offset()));
    return retrier
        .deliver(machineId, sequenceNr, event)
        .thenApply(
            outcome -> new MessageBatch(nextOffset, record.leaderEpoch(), outcome.results()));
  }

  /**
   * A state machine's event, as {@link EventRetrier} attempts it.
   *
   * @param sendFailure sends an idempotent request that both records the failure and returns
   *     whether an operator has skipped the event
   */
  private record MachineEvent<R>(
      Supplier<List<R>> messages, Supplier<CompletionStage<Boolean>> sendFailure)
      implements EventRetrier.Event<R> {
    @Override
    public CompletionStage<Outcome<R>> handle() {
      return CompletableFuture.completedFuture(
          new Outcome<>(messages.get(), /* isPurged= */ false));
    }

    @Override
    public CompletionStage<?> recordFailure() {
      return sendFailure.get();
    }

    /**
     * Looks up whether an operator has skipped the event. If the request fails, the event counts as
     * pending, which is safe because state machines are never purged.
     */
    @Override
    public CompletionStage<Status> readStatus() {
      return sendFailure
          .get()
          .handle(
              (isSkipped, failure) ->
                  failure == null && isSkipped ? Status.SKIPPED : Status.PENDING);
    }
  }
}
