package io.tidemark.entities;

import static io.tidemark.entities.internal.outbox.SerialHandlerInvoker.HANDLER_TIME_LIMIT;

import akka.Done;
import akka.NotUsed;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.typed.ActorSystem;
import akka.annotation.ApiMayChange;
import akka.japi.Pair;
import akka.persistence.query.typed.EventEnvelope;
import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.OwnedPartition;
import io.tidemark.client.PartitionOffset;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.Transactional;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.hosting.JournalOutboxClient;
import io.tidemark.cluster.internal.hosting.NodeJournal;
import io.tidemark.cluster.internal.hosting.OutboxPartitions;
import io.tidemark.cluster.internal.hosting.Readers;
import io.tidemark.cluster.internal.hosting.Services;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.JournalException;
import io.tidemark.entities.internal.journal.JournalPlugin;
import io.tidemark.entities.internal.journal.JournalPluginSettings;
import io.tidemark.entities.internal.journal.JournalStores;
import io.tidemark.entities.internal.outbox.CompactionLimitUpdater;
import io.tidemark.entities.internal.outbox.EventRetrier;
import io.tidemark.entities.internal.outbox.JournalOutboxLog;
import io.tidemark.entities.internal.outbox.MachineOutboxLog;
import io.tidemark.entities.internal.outbox.OutboxLog;
import io.tidemark.entities.internal.outbox.OutboxMessageValidator;
import io.tidemark.entities.internal.outbox.ReaderRestarter;
import io.tidemark.entities.internal.outbox.RunningOutboxes;
import io.tidemark.entities.internal.outbox.SerialHandlerInvoker;
import io.tidemark.internal.dispatch.ApplicationDispatcher;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.readers.Registration.Status;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.wire.ProducerClock;
import io.tidemark.machines.MachineSet;
import io.tidemark.machines.internal.StartedMachineType;
import io.tidemark.serialization.Deserializer;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * A transactional outbox, which publishes the events of entities or state machines as records in
 * topics. Consumers with the isolation level {@code read_committed} receive the records for each
 * stored event exactly once, and none for an event that was not stored.
 *
 * <pre>{@code
 * Outbox outbox =
 *     Outbox.start(
 *         orders,
 *         "order-events",
 *         producerSettings,
 *         (id, event) -> List.of(new ProducerRecord<>("orders", id, toJson(event))));
 * }</pre>
 *
 * <p>The events are themselves stored in a topic, whose partitions the nodes divide among
 * themselves through the consumer group {@code tidemark-outbox-NAME}, whose offsets never expire.
 * For state machines, the group is {@code tidemark-outbox-NAME@TOPIC}. Compaction keeps unpublished
 * events for up to {@code tidemark.max-reader-wait}, even while the outbox is stopped and after
 * {@link ReplicatedJournal#purge}. So {@code remove} an outbox that you no longer need.
 *
 * <p>If the function that turns an event into records throws, or a topic cannot accept a record,
 * the event is retried and reported in the cluster's status until it succeeds or you {@link #skip}
 * it. Later events of the same partition wait, while other partitions continue.
 */
@ApiMayChange
public final class Outbox {
  private static final int MAX_RECORDS_IN_TRANSACTION = 10_000;

  private final ActorSystem<?> system;
  private final OutboxLog<ProducerRecord<ByteBuffer, ByteBuffer>> log;
  private final OutboxPartitions partitions;
  private final SharedKillSwitch killSwitch = KillSwitches.shared("outbox");
  private final SerialHandlerInvoker invoker;
  private final CompletableFuture<Done> streamEnded = new CompletableFuture<>();

  /** Completes when the consumer of the stream's latest restart has shut down. */
  private volatile CompletionStage<Done> consumerEnded =
      CompletableFuture.completedFuture(Done.done());

  private Outbox(ActorSystem<?> system, OutboxLog<ProducerRecord<ByteBuffer, ByteBuffer>> log) {
    this.system = system;
    this.log = log;
    this.partitions = log.partitions();
    this.invoker = new SerialHandlerInvoker(ApplicationDispatcher.pool(system), HANDLER_TIME_LIMIT);
  }

  /**
   * Starts publishing the events of an entity type, and returns immediately. Call it on every node
   * with the same arguments. An outbox with a new name begins at the oldest event in the log, but
   * skips events that a journal migration has copied.
   *
   * @param name 1 to 100 ASCII letters, digits, dots, underscores or hyphens
   * @param entityType the part of the persistence IDs before the {@code |}. To change it, you must
   *     also choose a new name
   * @param producer the serializers and settings for the published records
   * @param messages returns the records for one event, possibly none. It may be called more than
   *     once for the same event
   * @param <E> the type of events
   * @param <K> the type of the messages' keys
   * @param <V> the type of the messages' values
   * @throws IllegalArgumentException if the name is invalid
   * @throws IllegalStateException if an outbox with this name is already started on this node
   */
  public static <E, K, V> Outbox start(
      ClassicActorSystemProvider system,
      String name,
      String entityType,
      ProducerSettings<K, V> producer,
      Function<EventEnvelope<E>, List<ProducerRecord<K, V>>> messages) {
    return start(system, JournalPlugin.ID, name, entityType, producer, messages);
  }

  /**
   * Like {@link #start(ClassicActorSystemProvider, String, String, ProducerSettings, Function)},
   * but for a specific journal.
   *
   * @param pluginId the ID of a journal plugin or a query plugin, which names the journal and its
   *     event adapters. To publish migrated events as well, pass the ID of a query plugin that
   *     includes them, such as {@link JournalQueries#IDENTIFIER}
   */
  public static <E, K, V> Outbox start(
      ClassicActorSystemProvider system,
      String pluginId,
      String name,
      String entityType,
      ProducerSettings<K, V> producer,
      Function<EventEnvelope<E>, List<ProducerRecord<K, V>>> messages) {
    JournalPluginSettings plugin = ReplicatedJournal.get(system, pluginId).settings();
    ActorSystem<?> typed = Tidemark.get(system).system();
    NodeJournal journal = Services.of(Node.of(typed)).journals().of(plugin.journal());
    var log =
        new JournalOutboxLog<E, ProducerRecord<ByteBuffer, ByteBuffer>>(
            typed,
            plugin,
            new JournalOutboxClient(journal, requireValidName(name)),
            entityType,
            envelope -> serializeAndValidate(messages.apply(envelope), producer, typed));
    return new Outbox(typed, log).startPublishing(producer);
  }

  /**
   * Starts publishing the events of a state machine type, in order for each state machine. Call it
   * on every node, directly after {@code Machines.init}. An outbox with a new name begins at the
   * oldest event that is still in the log. From then on, no snapshot or deletion removes an event
   * before it is published.
   *
   * @param name 1 to 100 ASCII letters, digits, dots, underscores or hyphens; unique within the
   *     type
   * @param producer the serializers and settings for the published records
   * @param messages returns the records, possibly none, for a state machine's ID and one event. It
   *     may be called more than once for the same event
   * @param <E> the type of all events of these machines
   * @param <K> the type of the messages' keys
   * @param <V> the type of the messages' values
   * @throws IllegalArgumentException if the name is invalid, or the set comes from {@code
   *     Machines.connect}
   * @throws IllegalStateException if this outbox is already started on this node
   */
  @SuppressWarnings("unchecked") // The set decodes only events of its own type.
  public static <E, K, V> Outbox start(
      MachineSet<E, ?> machines,
      String name,
      ProducerSettings<K, V> producer,
      BiFunction<String, E, List<ProducerRecord<K, V>>> messages) {
    StartedMachineType type = StartedMachineType.of(machines);
    BiFunction<String, Object, List<ProducerRecord<ByteBuffer, ByteBuffer>>> convert =
        (id, event) -> serializeAndValidate(messages.apply(id, (E) event), producer, type.system());
    return new Outbox(type.system(), new MachineOutboxLog<>(type, requireValidName(name), convert))
        .startPublishing(producer);
  }

  /** Validates the name of an outbox, which is used in a group ID. */
  private static String requireValidName(String name) {
    if (!name.matches("[\\w.-]{1,100}")) {
      throw new IllegalArgumentException(
          "invalid name '%s'; allowed: 1 to 100 of a-z, A-Z, 0-9, '.', '_', '-'".formatted(name));
    }
    return name;
  }

  /**
   * Serializes the messages for one event, and throws if a destination topic would reject one of
   * them.
   */
  private static <K, V> List<ProducerRecord<ByteBuffer, ByteBuffer>> serializeAndValidate(
      List<ProducerRecord<K, V>> messages, ProducerSettings<K, V> producer, ActorSystem<?> system) {
    var serialized = messages.stream().map(producer::serialize).toList();
    long nowMs = ProducerClock.get(system).nowMs();
    serialized.forEach(
        it -> OutboxMessageValidator.validate(it, Node.of(system).broker().image(), nowMs));
    return serialized;
  }

  /**
   * Registers this outbox on the node, and starts the publishing stream, which restarts after each
   * failure.
   */
  private Outbox startPublishing(ProducerSettings<?, ?> producer) {
    RunningOutboxes.get(system).register(partitions.uniqueName(), killSwitch);
    // Register in the partitions before this node sends further commands, so that no snapshot or
    // purge overtakes the outbox. The stream registers again, and reports any failure.
    new CompactionLimitUpdater(log).registerInAllPartitions();
    String name = "Outbox " + partitions.uniqueName();
    ForeignStages.detach(
            ReaderRestarter.restartWithBackoff(
                    system, name, () -> publishingStream(producer.forBytes()))
                .via(killSwitch.flow())
                .run(system))
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                // The stream restarts after ordinary failures, so its own actor must have failed.
                FatalFailureMonitor.get(system)
                    .reportFailure("outbox " + partitions.uniqueName(), failure);
              }
              BackgroundFailures.get(system).clear(name);
              streamEnded.complete(Done.done());
            });
    return this;
  }

  /**
   * Stops publishing on this node. The other nodes take over its partitions and continue from the
   * last committed transaction. You can start the outbox again later. Calling this method again has
   * no further effect.
   *
   * @return a stage that completes when this node's consumer has shut down, and the current
   *     invocation of your function has finished or has run for 30 seconds
   */
  public CompletionStage<Done> stop() {
    killSwitch.shutdown();
    RunningOutboxes.get(system).unregister(partitions.uniqueName(), killSwitch);
    return ApplicationDispatcher.pool(system)
        .deliver(
            invoker.stop().thenCompose(idle -> streamEnded).thenCompose(ended -> consumerEnded));
  }

  /**
   * Skips an event that keeps failing, so that no records are published for it. You can call it on
   * any node, and the outbox continues at its next retry, within 5 seconds. An attempt that
   * succeeds before then still publishes the event.
   *
   * @param id the entity's persistence ID, or the state machine's ID
   * @param sequenceNr the event's sequence number, as shown in the cluster's status
   * @return a stage that completes when the decision is stored. If the outbox is not failing at
   *     this event, the stage fails with a {@link JournalException} or, for state machines, a
   *     {@code MachineException}
   */
  public CompletionStage<Done> skip(String id, long sequenceNr) {
    return ApplicationDispatcher.pool(system)
        .deliver(partitions.skipEvent(id, sequenceNr))
        .thenApply(
            isSkipped -> {
              if (!isSkipped) {
                throw log.invalidRequest(partitions.explainNotSkipped(id, sequenceNr));
              }
              return Done.done();
            });
  }

  /**
   * Retires an outbox of entities, so that compaction no longer waits for it, and deletes its
   * offsets. The name cannot be used again: the outbox stops publishing on all nodes, and does not
   * start again after a rollback. Removing an outbox that has never run has no effect.
   *
   * @return a stage that fails if the cluster is unavailable, in which case you can call this
   *     method again
   * @throws IllegalArgumentException if the name is invalid
   */
  public static CompletionStage<Done> remove(ClassicActorSystemProvider system, String name) {
    return remove(system, JournalPlugin.ID, name);
  }

  /**
   * Like {@link #remove(ClassicActorSystemProvider, String)}, for an outbox that was started with
   * the given plugin ID.
   */
  public static CompletionStage<Done> remove(
      ClassicActorSystemProvider system, String pluginId, String name) {
    JournalStores stores = ReplicatedJournal.get(system, pluginId).stores();
    requireValidName(name);
    return stores.call(
        started -> retire(stores.system(), new JournalOutboxClient(started.partitions(), name)));
  }

  /** Like {@link #remove(ClassicActorSystemProvider, String)}, for an outbox of state machines. */
  public static CompletionStage<Done> remove(MachineSet<?, ?> machines, String name) {
    StartedMachineType type = StartedMachineType.of(machines);
    return retire(type.system(), type.outboxClient(requireValidName(name)));
  }

  private static CompletionStage<Done> retire(ActorSystem<?> system, OutboxPartitions outbox) {
    return ApplicationDispatcher.pool(system)
        .deliver(new Readers(Node.of(system)).setOutboxStatus(outbox, Status.RETIRED))
        .thenApply(isKnown -> Done.done());
  }

  /**
   * Returns one run of the publishing stream. It first protects unpublished events from compaction
   * and, in a restored cluster, waits until an operator has confirmed the restore.
   */
  private Source<Long, NotUsed> publishingStream(
      ProducerSettings<ByteBuffer, ByteBuffer> producer) {
    CompactionLimitUpdater compactionLimits = new CompactionLimitUpdater(log);
    return Source.completionStage(
            compactionLimits
                .registerInAllPartitions()
                .thenCompose(registered -> Services.of(Node.of(system)).whenSideEffectsAllowed())
                .thenApply(allowed -> Node.of(system).client()))
        .flatMapConcat(client -> compactionLimits.followCommits(publish(client, producer)));
  }

  /**
   * Joins the outbox's consumer group, publishes the messages of the assigned partitions in
   * transactions, and emits each committed offset.
   */
  private Source<PartitionOffset, NotUsed> publish(
      TidemarkClient client, ProducerSettings<ByteBuffer, ByteBuffer> producer) {
    var consumer =
        ConsumerSettings.create(client, Deserializer.byteBuffer(), Deserializer.byteBuffer())
            .withGroupId(partitions.groupId());
    return Transactional.partitions(consumer, partitions.topic())
        .flatMapMerge(2 * partitions.partitionCount(), this::messagesOf)
        .via(
            Transactional.flow(
                producer.withParallelism(MAX_RECORDS_IN_TRANSACTION),
                partitions.groupId() + "-" + Node.of(system).brokerId()))
        .map(Transactional.Envelope::partitionOffset)
        .mapMaterializedValue(
            control -> {
              consumerEnded = control.isShutdown().exceptionally(failure -> Done.done());
              return NotUsed.getInstance();
            });
  }

  /**
   * Emits the messages for one partition's events together with the offsets to commit, for as long
   * as the partition is assigned to this node.
   */
  private Source<Transactional.Envelope<ByteBuffer, ByteBuffer>, NotUsed> messagesOf(
      OwnedPartition owned) {
    int partition = owned.partition().partition();
    var retrier =
        new EventRetrier<ProducerRecord<ByteBuffer, ByteBuffer>>(
            system, invoker, partitions, partition);
    return log.read(partition, owned.startOffset(), owned.startEpoch())
        .mapAsync(
            1, entry -> retrier.convert(entry.events()).thenApply(it -> Pair.create(entry, it)))
        .via(owned.whileOwned())
        .mapConcat(
            it ->
                owned.readUpTo(it.first().nextOffset(), it.first().leaderEpoch()).stream()
                    .map(offset -> new Transactional.Envelope<>(it.second(), offset))
                    .toList())
        .watchTermination(
            (started, ended) -> {
              ForeignStages.detach(ended).whenComplete((done, failure) -> retrier.stop());
              return started;
            });
  }
}
