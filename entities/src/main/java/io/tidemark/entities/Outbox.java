package io.tidemark.entities;

import akka.Done;
import akka.NotUsed;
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
import io.tidemark.client.Transactional;
import io.tidemark.cluster.internal.Node;
import io.tidemark.cluster.journal.Journal;
import io.tidemark.cluster.journal.JournalCommand.Hold;
import io.tidemark.cluster.journal.LogPosition;
import io.tidemark.cluster.journal.Scan;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.entities.journal.Stores;
import io.tidemark.entities.query.EventHandling;
import io.tidemark.entities.query.Holds;
import io.tidemark.entities.query.JournalSources;
import io.tidemark.entities.query.MessageCheck;
import io.tidemark.entities.query.Restarts;
import io.tidemark.entities.query.SharedReader;
import io.tidemark.protocol.GroupRequests;
import io.tidemark.serialization.Deserializer;
import io.tidemark.supervision.Supervisor;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Turns the events of entities into messages in topics. Readers with {@code read_committed} get the
 * messages of each stored event exactly once, and none for an event that was not stored.
 *
 * <p>The journal is a topic, so the outbox is a transactional stream over it. The nodes share its
 * partitions in the consumer group {@code tidemark-outbox-NAME}, whose offsets never expire. The
 * cleaner removes no event that an outbox has not read, even while it is stopped.
 */
public final class Outbox {
  private static final int MAX_RECORDS_IN_TRANSACTION = 10_000;

  /** A member that was just stopped needs a moment to leave its group. */
  private static final int REMOVE_ATTEMPTS = 60;

  private static final Duration REMOVE_PAUSE = Duration.ofMillis(250);

  private final Stores stores;
  private final Holds holds;
  private final EventHandling<?, List<ProducerRecord<ByteBuffer, ByteBuffer>>> handling;
  private final SharedKillSwitch running = KillSwitches.shared("outbox");

  private Outbox(
      Holds holds, EventHandling<?, List<ProducerRecord<ByteBuffer, ByteBuffer>>> handling) {
    this.stores = holds.stores();
    this.holds = holds;
    this.handling = handling;
  }

  /**
   * Call it on each node, with the same arguments. A new name starts at the first event that the
   * log has, but skips those that a migration has copied. If an event fails, or a topic cannot take
   * its messages, the outbox retries it, and the cluster's status names it. Other partitions
   * continue.
   *
   * @param name of letters, digits, '.', '_' and '-'
   * @param entityType the part of the persistence IDs before the bar
   * @param producer the serializers and settings for the messages
   * @param messages those of one event, possibly none. It may be called again for the same event
   * @param <E> type of events
   * @param <K> type of the messages' keys
   * @param <V> type of the messages' values
   */
  public static <E, K, V> Outbox start(
      ActorSystem<?> system,
      String name,
      String entityType,
      ProducerSettings<K, V> producer,
      Function<EventEnvelope<E>, List<ProducerRecord<K, V>>> messages) {
    return start(system, Stores.DEFAULT_BLOCK, name, entityType, producer, messages);
  }

  /**
   * The same for a further journal; see {@link ReplicatedJournal#get(ActorSystem, String)}. With
   * {@link JournalQueries#IDENTIFIER} as the block, or another journal's, it publishes migrated
   * events, too.
   */
  public static <E, K, V> Outbox start(
      ActorSystem<?> system,
      String block,
      String name,
      String entityType,
      ProducerSettings<K, V> producer,
      Function<EventEnvelope<E>, List<ProducerRecord<K, V>>> messages) {
    Holds holds = holdsOf(system, block, name);
    Function<EventEnvelope<E>, CompletionStage<List<ProducerRecord<ByteBuffer, ByteBuffer>>>>
        convert =
            event -> {
              var all = messages.apply(event).stream().map(producer::serialize).toList();
              all.forEach(it -> MessageCheck.require(it, Node.of(system).broker().image()));
              return CompletableFuture.completedFuture(all);
            };
    Outbox outbox =
        new Outbox(
            holds,
            new EventHandling<>(
                holds.stores(), "outbox/" + name, entityType, !block.endsWith(".query"), convert));
    Restarts.forEver(
            "Outbox " + Restarts.uniqueName(holds.stores(), name),
            () -> outbox.run(producer.forBytes()))
        .via(outbox.running.flow())
        .run(system)
        .exceptionally(
            failure -> {
              // Only the failure of the stream's own actor gets past the restarts.
              Supervisor.get(system).failed("outbox " + name, failure);
              return Done.getInstance();
            });
    return outbox;
  }

  /** Stops this node's part. The other nodes take it over. */
  public void stop() {
    running.shutdown();
  }

  /**
   * Lets it pass the event at which it fails, within 5 s. Works on any node. The stage fails with a
   * {@link JournalException} if it does not fail at this event.
   */
  public CompletionStage<Done> skip(String persistenceId, long sequenceNr) {
    return handling.skip(persistenceId, sequenceNr);
  }

  /**
   * Removes an outbox with its offsets. Until then, an unused outbox keeps deleted and purged
   * events on the disks. The stage fails with a {@link GroupException} while the outbox runs on any
   * node.
   */
  public static CompletionStage<Done> remove(ActorSystem<?> system, String name) {
    return remove(system, Stores.DEFAULT_BLOCK, name);
  }

  /** The same for a further journal; see {@link ReplicatedJournal#get(ActorSystem, String)}. */
  public static CompletionStage<Done> remove(ActorSystem<?> system, String block, String name) {
    Holds holds = holdsOf(system, block, name);
    return holds
        .stores()
        .pool()
        .deliver(
            deleteGroup(holds, REMOVE_ATTEMPTS)
                .thenCompose(deleted -> holds.holdAll(Hold.RELEASE)));
  }

  private static CompletionStage<Done> deleteGroup(Holds holds, int attempts) {
    return holds
        .stores()
        .call(
            it ->
                it.client()
                    .admin()
                    .deleteGroup(holds.group())
                    .thenApply(deleted -> Done.getInstance()))
        .exceptionallyCompose(
            failure -> {
              ErrorCode error =
                  failure instanceof GroupException it
                      ? it.error()
                      : ErrorCode.UNKNOWN_SERVER_ERROR;
              if (error == ErrorCode.NON_EMPTY_GROUP && attempts > 1) {
                return Patterns.after(
                    REMOVE_PAUSE, holds.stores().system(), () -> deleteGroup(holds, attempts - 1));
              }
              return error == ErrorCode.GROUP_ID_NOT_FOUND
                  ? CompletableFuture.completedFuture(Done.getInstance())
                  : CompletableFuture.failedFuture(failure);
            });
  }

  private static Holds holdsOf(ActorSystem<?> system, String block, String name) {
    Stores stores = ReplicatedJournal.get(system, block).stores();
    return new Holds(stores, GroupRequests.OUTBOX_PREFIX + Restarts.uniqueName(stores, name));
  }

  private Source<Long, NotUsed> run(ProducerSettings<ByteBuffer, ByteBuffer> producer) {
    return new JournalSources(stores)
        .later(
            it ->
                holds
                    .holdAll(0)
                    .thenCompose(held -> Node.of(stores.system()).whenReleased())
                    .thenApply(held -> holds.follow(publish(it, producer))));
  }

  private Source<PartitionOffset, NotUsed> publish(
      Stores.Started started, ProducerSettings<ByteBuffer, ByteBuffer> producer) {
    var consumer =
        ConsumerSettings.create(
                started.client(), Deserializer.byteBuffer(), Deserializer.byteBuffer())
            .withGroupId(holds.group());
    return Transactional.partitions(consumer, stores.journal().topic())
        .flatMapMerge(2 * Journal.MAX_PARTITIONS, this::messagesOf)
        .via(
            Transactional.flow(
                producer.withParallelism(MAX_RECORDS_IN_TRANSACTION),
                holds.group() + "-" + started.streams().node()))
        .map(Transactional.Envelope::partitionOffset)
        .mapMaterializedValue(control -> NotUsed.getInstance());
  }

  private Source<Transactional.Envelope<ByteBuffer, ByteBuffer>, NotUsed> messagesOf(
      OwnedPartition owned) {
    return Source.completionStage(startOf(owned))
        .flatMapConcat(start -> handling.partition(owned.partition().partition(), start))
        .via(owned.whileOwned())
        .mapConcat(
            it -> {
              var messages = it.results().stream().flatMap(List::stream).toList();
              return owned.readUpTo(it.after().offset(), it.after().epoch()).stream()
                  .map(offset -> new Transactional.Envelope<>(messages, offset))
                  .toList();
            });
  }

  /**
   * If the journal has lost published events, the outbox continues where the histories part. If the
   * group has lost offsets, the messages below the hold are out already.
   */
  private CompletionStage<LogPosition> startOf(OwnedPartition owned) {
    int partition = owned.partition().partition();
    return SharedReader.of(stores)
        .scan(partition, Scan.check(new LogPosition(0, owned.startOffset(), owned.startEpoch())))
        .thenCombine(
            holds.hold(partition, 0),
            (page, held) ->
                held > page.next().offset() ? new LogPosition(0, held, -1) : page.next());
  }
}
