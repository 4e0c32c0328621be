package io.tidemark.entities.internal.outbox;

import io.tidemark.cluster.internal.hosting.TopicDeclaration;
import akka.Done;
import akka.NotUsed;
import akka.actor.typed.ActorSystem;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.OwnedPartition;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.TidemarkClient;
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
import io.tidemark.machine.internal.OutboxClient;
import io.tidemark.machine.internal.StartedMachineType;
import io.tidemark.machine.internal.core.model.MachineRecords;
import io.tidemark.machine.internal.core.model.Payload;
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
  private final Map<Integer, Long> lastEntries = new ConcurrentHashMap<>();

  public MachineOutboxLog(StartedMachineType type, String name) {
    TopicDeclaration declaration = type.declared();
if (declaration == null) {
      throw new IllegalArgumentException(
          "outbox '%s' must run on the nodes; use Machines.get, not Machines.connect"
              .formatted(name));
    }
    this.type = type;
this.topicDeclaration = declaration;
    this.outbox = new OutboxClient(type.calls(), ReaderRestarter.checkedName(name));
    this.invoker =
        new SerialHandlerInvoker(
            ApplicationDispatcher.pool(type.system()), EventHandlerRunner.MAX_CALL);
  }

  @Override
  public ActorSystem<?> system() {
    return type.system();
  }

  @Override
  public String name() {
    return GroupRequestRules.machineOutboxName(outbox.name(), topic());
  }

  @Override
  public String topic() {
    return topicDeclaration.topic();
  }

  @Override
  public int partitions() {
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

  @Override
  public CompletionStage<?> removeCompactionLimit(int partition) {
    return outbox.removeCompactionLimit(partition);
  }

  @Override
  public CompletionStage<Long> lastEntry(int partition) {
    return CompletableFuture.completedFuture(lastEntries.getOrDefault(partition, 0L));
  }

  public SerialHandlerInvoker invoker() {
    return invoker;
  }

  /** Stores an operator's decision to skip an event that the outbox keeps failing to publish. */
  public CompletionStage<Done> skip(String id, long number) {
    return outbox.skip(id, number);
  }

  /** Returns the endless stream of one partition's messages. Materialize it only once. */
  public Source<Read, NotUsed> read(
      OwnedPartition owned,
      BiFunction<String, Object, List<ProducerRecord<ByteBuffer, ByteBuffer>>> messages) {
    int partition = owned.partition().partition();
    // The previous owner may have crashed after its commit, before advancing the compaction limit.
    lastEntries.put(partition, owned.startOffset());
    EventRetrier retrier =
        new EventRetrier(system(), invoker, "outbox/" + outbox.name(), topic(), partition);
    CompletionStage<PartitionReader> reader = Node.of(system()).client().reader(topic(), partition);
    return Source.completionStage(
            reader.thenCombine(
                outbox.resume(partition, owned.startOffset(), owned.startEpoch()),
                PartitionReader::source))
        .flatMapConcat(records -> records)
        .mapAsync(1, record -> handle(retrier, record, messages))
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

  /** Returns the messages to publish for one record, and retries until the application's function succeeds or the event is skipped. A record that is not an event has no messages. */
  private CompletionStage<Read> handle(
      EventRetrier retrier,
      ConsumerRecord<ByteBuffer, ByteBuffer> record,
      BiFunction<String, Object, List<ProducerRecord<ByteBuffer, ByteBuffer>>> messages) {
    ByteBuffer key = Objects.requireNonNull(record.key(), "every record in a state machine topic has a key");
if (MachineRecords.isOfMachine(key)) {
      lastEntries.put(record.partition(), record.offset());
    }
    long next = record.offset() + 1;
    Payload payload = MachineRecords.eventOf(record.value(), record.headers());
    if (payload == null) {
      return CompletableFuture.completedFuture(new Read(next, record.leaderEpoch(), List.of()));
    }
    String id =
        StandardCharsets.UTF_8.decode(key.duplicate()).toString();
    long sequenceNr = StreamLinkHeader.requireIn(record.headers()).number();
    var event =
        new MachineEvent<>(
            () -> messages.apply(id, type.logic().decodeEvent(payload)),
            () -> outbox.noteFailure(id, sequenceNr, record.offset()));
    return retrier
        .deliver(id, sequenceNr, event)
        .thenApply(outcome -> new Read(next, record.leaderEpoch(), outcome.results()));
  }

  /**
   * A state machine's event, as {@link EventRetrier} attempts it.
   *
   * @param noteFailure sends an idempotent request that both records the failure and returns whether an operator has skipped the event
   */
  private record MachineEvent<R>(
      Supplier<List<R>> messages, Supplier<CompletionStage<Boolean>> noteFailure)
      implements EventRetrier.Event<R> {
    @Override
    public CompletionStage<Outcome<R>> handle() {
      return CompletableFuture.completedFuture(new Outcome<>(messages.get(), /* isPurged= */ false));
    }

    @Override
    public CompletionStage<?> recordFailure() {
      return noteFailure.get();
    }

    /** Looks up whether an operator has skipped the event. If the request fails, the event counts as pending, which is safe because state machines are never purged. */
    @Override
    public CompletionStage<Status> status() {
      return noteFailure
          .get()
          .handle(
              (isSkipped, failure) ->
                  failure == null && isSkipped ? Status.SKIPPED : Status.PENDING);
    }
  }
}
