package io.tidemark.entities;

import akka.Done;
import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.pattern.Patterns;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.GroupException;
import io.tidemark.client.OwnedPartition;
import io.tidemark.client.PartitionOffset;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.Transactional;
import io.tidemark.client.internal.FailureCauses;
import io.tidemark.cluster.internal.journal.JournalCommand.SetCompactionLimit;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.handler.EventHandlerRunner;
import io.tidemark.entities.internal.handler.ReaderRestarter;
import io.tidemark.entities.internal.handler.SerialHandlerInvoker;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.outbox.CompactionLimitUpdater;
import io.tidemark.entities.internal.outbox.JournalOutboxLog;
import io.tidemark.entities.internal.outbox.MachineOutboxLog;
import io.tidemark.entities.internal.outbox.OutboxLog;
import io.tidemark.entities.internal.outbox.OutboxMessageValidator;
import io.tidemark.entities.internal.outbox.RunningOutboxes;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.wire.ProducerClock;
import io.tidemark.machine.MachineSet;
import io.tidemark.machine.internal.StartedMachineType;
import io.tidemark.serialization.Deserializer;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Turns the events of entities or of machines into messages in topics. Readers with {@code
 * read_committed} get the messages of each stored event exactly once, and none for an event that
 * was not stored.
 *
 * <p>The events are in a topic, so the outbox is a transactional stream over it. The nodes share
 * its partitions in the consumer group {@code tidemark-outbox-NAME}, whose offsets never expire.
 * For machines, {@code @} and their topic follow the name. The cleaner removes no event that an
 * outbox has not read, even while it is stopped.
 */
public final class Outbox {
  private static final int MAX_RECORDS_IN_TRANSACTION = 10_000;

  /** A member that was just stopped needs a moment to leave its group. */
  private static final int REMOVE_ATTEMPTS = 60;

  private static final Duration REMOVE_PAUSE = Duration.ofMillis(250);

  private final OutboxLog log;
  private final Function<OwnedPartition, Source<OutboxLog.Read, NotUsed>> reader;
  private final BiFunction<String, Long, CompletionStage<Done>> skips;
  private final SharedKillSwitch running = KillSwitches.shared("outbox");
  private final SerialHandlerInvoker invoker;
  private final CompletableFuture<Done> streamEnded = new CompletableFuture<>();

  /** Completes when the consumer of the stream's latest restart has shut down. */
  private volatile CompletionStage<Done> consumerEnded =
      CompletableFuture.completedFuture(Done.done());

  private Outbox(
      OutboxLog log,
      Function<OwnedPartition, Source<OutboxLog.Read, NotUsed>> reader,
      BiFunction<String, Long, CompletionStage<Done>> skips,
      SerialHandlerInvoker invoker) {
    this.invoker = invoker;
    this.log = log;
    this.reader = reader;
    this.skips = skips;
  }

  /**
   * Call it on each node, with the same arguments. A new name starts at the first event that the
   * log has, but skips those that a migration has copied. If an event fails, or a topic cannot take
   * its messages, the outbox retries it, and the cluster's status names it. Other partitions
   * continue.
   *
   * @param name of letters, digits, '.', '_' and '-'
   * @param entityType the part of the persistence IDs before the bar. Another type needs a new name
   * @param producer the serializers and settings for the messages
   * @param messages those of one event, possibly none. It may be called again for the same event
   * @param <E> type of events
   * @param <K> type of the messages' keys
   * @param <V> type of the messages' values
   * @throws IllegalStateException if this node has started it, and not stopped it
   */
  public static <E, K, V> Outbox start(
      ClassicActorSystemProvider system,
      String name,
      String entityType,
      ProducerSettings<K, V> producer,
      Function<EventEnvelope<E>, List<ProducerRecord<K, V>>> messages) {
    return start(system, JournalStores.DEFAULT_BLOCK, name, entityType, producer, messages);
  }

  /**
   * The same for a further journal; see {@link ReplicatedJournal#get(ClassicActorSystemProvider,
   * String)}. With {@link JournalQueries#IDENTIFIER} as the block, or another journal's, it
   * publishes migrated events, too.
   */
  public static <E, K, V> Outbox start(
      ClassicActorSystemProvider system,
      String configPath,
      String name,
      String entityType,
      ProducerSettings<K, V> producer,
      Function<EventEnvelope<E>, List<ProducerRecord<K, V>>> messages) {
    JournalOutboxLog log = logOf(system, configPath, name);
    var handling =
        new EventHandlerRunner<E, List<ProducerRecord<ByteBuffer, ByteBuffer>>>(
            log.stores(),
            "outbox/" + name,
            entityType,
            !configPath.endsWith(".query"),
            it ->
                CompletableFuture.completedFuture(
                    checked(messages.apply(it), producer, log.system())));
    return new Outbox(log, it -> log.read(it, handling), handling::skip, handling.invoker())
        .keepRunning(producer);
  }

  /**
   * Publishes the events of a type of machine, in their order for each machine. Call it on each
   * node, right after {@code Machines.init}. A new name starts at the first event that the log
   * still has. From then on, no snapshot or deletion removes an event before it is published. A
   * failing event holds up only its partition, and the cluster's status names it.
   *
   * @param name 1 to 100 letters, digits, '.', '_' and '-'; each type has names of its own
   * @param messages gets a machine's ID and one event. It may be called again for the same event
   * @param <E> type of all events of these machines
   * @param <K> type of the messages' keys
   * @param <V> type of the messages' values
   * @throws IllegalStateException if this node has started it, and not stopped it
   * @throws IllegalArgumentException for an invalid name, or a set from {@code Machines.connect}
   */
  @SuppressWarnings("unchecked") // The set decodes only events of its own type.
  public static <E, K, V> Outbox start(
      MachineSet<E, ?> machines,
      String name,
      ProducerSettings<K, V> producer,
      BiFunction<String, ? super E, List<ProducerRecord<K, V>>> messages) {
    MachineOutboxLog log = new MachineOutboxLog(StartedMachineType.of(machines), name);
    // A snapshot may replace events at once, so the holds precede this node's next commands.
    // The stream repeats them, and reports a failure.
    new CompactionLimitUpdater(log).holdAll(0);
    BiFunction<String, Object, List<ProducerRecord<ByteBuffer, ByteBuffer>>> convert =
        (id, event) -> checked(messages.apply(id, (E) event), producer, log.system());
    return new Outbox(log, it -> log.read(it, convert), log::skip, log.invoker())
        .keepRunning(producer);
  }

  private static <K, V> List<ProducerRecord<ByteBuffer, ByteBuffer>> checked(
      List<ProducerRecord<K, V>> messages, ProducerSettings<K, V> producer, ActorSystem<?> system) {
    var all = messages.stream().map(producer::serialize).toList();
    long nowMs = ProducerClock.get(system).nowMs();
    all.forEach(it -> OutboxMessageValidator.require(it, Node.of(system).broker().image(), nowMs));
    return all;
  }

  private Outbox keepRunning(ProducerSettings<?, ?> producer) {
    RunningOutboxes.get(log.system()).add(log.name(), running);
    ReaderRestarter.forEver("Outbox " + log.name(), () -> run(producer.forBytes()))
        .via(running.flow())
        .run(log.system())
        .exceptionally(
            failure -> {
              // Only the failure of the stream's own actor gets past the restarts.
              FatalFailureMonitor.get(log.system()).failed("outbox " + log.name(), failure);
              return Done.getInstance();
            })
        .thenAccept(streamEnded::complete);
    return this;
  }

  /** Stops this node's part. The other nodes take it over. */
  public CompletionStage<Done> stop() {
    running.shutdown();
    RunningOutboxes.get(log.system()).remove(log.name(), running);
    return ApplicationDispatcher.pool(log.system())
        .deliver(
            invoker.stop().thenCompose(idle -> streamEnded).thenCompose(ended -> consumerEnded));
  }

  /**
   * Lets it pass the event at which it fails, within 5 s. Works on any node. The stage fails with a
   * {@link JournalException}, or for machines a {@code MachineException}, if it does not fail at
   * this event.
   *
   * @param id the persistence ID, or the machine's ID
   * @param sequenceNr the event's number, as the cluster's status shows it
   */
  public CompletionStage<Done> skip(String id, long sequenceNr) {
    return skips.apply(id, sequenceNr);
  }

  /**
   * Removes an outbox with its offsets. Until then, an unused outbox keeps deleted and purged
   * events on the disks. The stage fails with a {@link GroupException} while the outbox runs on any
   * node.
   */
  public static CompletionStage<Done> remove(ClassicActorSystemProvider system, String name) {
    return remove(system, JournalStores.DEFAULT_BLOCK, name);
  }

  /**
   * The same for a further journal; see {@link ReplicatedJournal#get(ClassicActorSystemProvider,
   * String)}.
   */
  public static CompletionStage<Done> remove(
      ClassicActorSystemProvider system, String configPath, String name) {
    JournalOutboxLog log = logOf(system, configPath, name);
    return log.stores()
        .pool()
        .deliver(remove(log).thenCompose(removed -> log.forgetType("outbox/" + name)));
  }

  /** The same for an outbox of machines. Until then, their topic is not compacted any further. */
  public static CompletionStage<Done> remove(MachineSet<?, ?> machines, String name) {
    return remove(new MachineOutboxLog(StartedMachineType.of(machines), name));
  }

  private static CompletionStage<Done> remove(OutboxLog log) {
    return ApplicationDispatcher.pool(log.system())
        .deliver(
            deleteGroup(log, REMOVE_ATTEMPTS)
                .thenCompose(
                    deleted ->
                        new CompactionLimitUpdater(log).holdAll(SetCompactionLimit.RELEASE)));
  }

  private static CompletionStage<Done> deleteGroup(OutboxLog log, int attempts) {
    return log.client()
        .thenCompose(it -> it.admin().deleteGroup(log.group()))
        .thenApply(deleted -> Done.getInstance())
        .exceptionallyCompose(
            failure -> {
              ErrorCode error =
                  FailureCauses.cause(failure) instanceof GroupException it
                      ? it.error()
                      : ErrorCode.UNKNOWN_SERVER_ERROR;
              if (error == ErrorCode.NON_EMPTY_GROUP && attempts > 1) {
                return Patterns.after(
                    REMOVE_PAUSE, log.system(), () -> deleteGroup(log, attempts - 1));
              }
              if (error == ErrorCode.INVALID_REQUEST && attempts > 1) {
                // The group is idle, but its offsets protect it from an operator's clean-up.
                return log.client()
                    .thenCompose(it -> it.admin().deleteGroupOffsets(log.group(), log.topic()))
                    .handle((done, failed) -> attempts - 1)
                    .thenCompose(left -> deleteGroup(log, left));
              }
              return error == ErrorCode.GROUP_ID_NOT_FOUND
                  ? CompletableFuture.completedFuture(Done.getInstance())
                  : CompletableFuture.failedFuture(failure);
            });
  }

  private static JournalOutboxLog logOf(
      ClassicActorSystemProvider system, String configPath, String name) {
    JournalStores stores = ReplicatedJournal.get(system, configPath).stores();
    return new JournalOutboxLog(stores, ReaderRestarter.uniqueName(stores, name));
  }

  private Source<Long, NotUsed> run(ProducerSettings<ByteBuffer, ByteBuffer> producer) {
    CompactionLimitUpdater holds = new CompactionLimitUpdater(log);
    return Source.completionStage(
            holds
                .holdAll(0)
                .thenCompose(held -> Node.of(log.system()).whenReleased())
                .thenCompose(released -> log.client()))
        .mapError(CompletionException.class, FailureCauses::cause)
        .flatMapConcat(client -> holds.follow(publish(client, producer)));
  }

  private Source<PartitionOffset, NotUsed> publish(
      TidemarkClient client, ProducerSettings<ByteBuffer, ByteBuffer> producer) {
    var consumer =
        ConsumerSettings.create(client, Deserializer.byteBuffer(), Deserializer.byteBuffer())
            .withGroupId(log.group());
    return Transactional.partitions(consumer, log.topic())
        .flatMapMerge(2 * log.partitions(), this::messagesOf)
        .via(
            Transactional.flow(
                producer.withParallelism(MAX_RECORDS_IN_TRANSACTION),
                log.group() + "-" + Node.of(log.system()).brokerId()))
        .map(Transactional.Envelope::partitionOffset)
        .mapMaterializedValue(
            control -> {
              consumerEnded = control.isShutdown().exceptionally(failure -> Done.done());
              return NotUsed.getInstance();
            });
  }

  private Source<Transactional.Envelope<ByteBuffer, ByteBuffer>, NotUsed> messagesOf(
      OwnedPartition owned) {
    return reader
        .apply(owned)
        .via(owned.whileOwned())
        .mapConcat(
            it ->
                owned.readUpTo(it.offset(), it.epoch()).stream()
                    .map(offset -> new Transactional.Envelope<>(it.messages(), offset))
                    .toList());
  }
}
