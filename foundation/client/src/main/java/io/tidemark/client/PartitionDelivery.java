package io.tidemark.client;

import static java.util.concurrent.CompletableFuture.completedFuture;

import akka.Done;
import akka.NotUsed;
import akka.stream.javadsl.Source;
import io.tidemark.client.PartitionEvent.Reason;
import io.tidemark.client.internal.consumer.ActorIncarnation;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.dispatch.FailureCauses;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/**
 * Delivers one partition's records to one incarnation of an actor, for {@link
 * ActorConsumer#consume}, and explains to the actor why its position has been lost.
 *
 * <p>The stream hands over lists of records, and the actor's request sends it the next record of
 * the list. Otherwise the stream and the actor would wake each other for every record.
 *
 * <p>Invariant: each delivered record directly follows the previous one in the same log, unless the
 * actor has chosen a new position in between. The actor's mailbox holds at most one record, and no
 * failure or other event overtakes the records of a list.
 */
final class PartitionDelivery<K, V> {
  private final ConsumerSettings<K, V> settings;
  private final TopicPartition partition;
  private final ActorIncarnation incarnation;
  private final Function<PartitionEvent<K, V>, ?> toMessage;

  /** The position after the last listed record, or else the one that the actor has chosen. */
  private volatile StartPosition position = StartPosition.BEGINNING;

  /** Completes when the actor asks for the event that follows the last listed record. */
  private volatile CompletableFuture<Done> demand = completedFuture(Done.done());

  private volatile boolean isCaughtUp;

  PartitionDelivery(
      ConsumerSettings<K, V> settings,
      TopicPartition partition,
      ActorIncarnation incarnation,
      Function<PartitionEvent<K, V>, ?> toMessage) {
    this.settings = settings;
    this.partition = partition;
    this.incarnation = incarnation;
    this.toMessage = toMessage;
  }

  void start(StartPosition start) {
    position = start;
    incarnation
        .run(deliverFrom(PartitionFeed.withoutGroup(settings, partition, start)))
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                demand.thenRun(() -> handleFailure(start, FailureCauses.unwrap(failure)));
              }
            });
  }

  private Source<Done, NotUsed> deliverFrom(PartitionFeed feed) {
    return Source.from(
            List.of(
                deliverAll(feed.sourceUpToEnd()),
                Source.lazySingle(this::reportCaughtUp),
                deliverAll(feed.source())))
        .flatMapConcat(step -> step);
  }

  private Source<Done, NotUsed> deliverAll(Source<PartitionFeed.Fetched, NotUsed> fetches) {
    return fetches.via(DeserializeStage.ofLists(settings)).mapAsync(1, this::deliver);
  }

  private CompletionStage<Done> deliver(List<ConsumerRecord<K, V>> records) {
    CompletableFuture<Done> finished = new CompletableFuture<>();
    demand = finished;
    position = records.getLast().nextPosition();
    deliverNext(records.iterator(), finished);
    return finished;
  }

  /** Sends the actor a list's next record, or lets the stream continue if there is none. */
  private void deliverNext(
      Iterator<ConsumerRecord<K, V>> remaining, CompletableFuture<Done> finished) {
    if (!remaining.hasNext()) {
      finished.complete(Done.done());
      return;
    }
    ConsumerRecord<K, V> record = remaining.next();
    incarnation.send(
        () -> {
          AtomicBoolean isRequested = new AtomicBoolean();
          incarnation.awaitRequest(isRequested);
          Runnable requestNext =
              () -> {
                if (!isRequested.getAndSet(true)) {
                  deliverNext(remaining, finished);
                }
              };
          return toMessage.apply(new PartitionEvent.Received<>(record, requestNext));
        });
  }

  private Done reportCaughtUp() {
    if (!isCaughtUp) {
      isCaughtUp = true;
      send(new PartitionEvent.CaughtUp<>());
    }
    return Done.done();
  }

  private void send(PartitionEvent<K, V> event) {
    incarnation.send(() -> toMessage.apply(event));
  }

  private void handleFailure(StartPosition start, Throwable failure) {
    boolean concernsPosition =
        failure instanceof OffsetOutOfRangeException
            || failure instanceof LogTruncationException
            || (failure instanceof ReadException it && it.error() == ErrorCode.UNKNOWN_TOPIC_ID);
    if (!concernsPosition) {
      incarnation.fail(failure);
    } else if (!position.equals(start)) {
      // The failed fetch may have been ahead of the actor, whose own position can still be valid.
      start(position);
    } else {
      findReason(failure)
          .whenComplete(
              (reason, lookupFailure) -> {
                if (lookupFailure == null) {
                  reportLostPosition(reason, failure);
                } else {
                  incarnation.fail(failure);
                }
              });
    }
  }

  private CompletionStage<Reason> findReason(Throwable failure) {
    UUID topicId = position instanceof StartPosition.At at ? at.topicId() : null;
    TidemarkClient client = settings.client();
    return client
        .describeTopic(partition.topic())
        .thenCompose(
            topic -> {
              if (failure instanceof ReadException
                  || (topicId != null && !topicId.equals(topic.topicId()))) {
                return completedFuture(Reason.TOPIC_RECREATED);
              }
              if (!(failure instanceof OffsetOutOfRangeException missing)) {
                return completedFuture(Reason.LOG_DIVERGED);
              }
              return client
                  .reader(partition.topic(), partition.partition())
                  .thenCompose(it -> it.earliest().whenComplete((offset, thrown) -> it.stop()))
                  .thenApply(
                      earliest ->
                          missing.offset() < earliest
                              ? Reason.RECORDS_DELETED
                              : Reason.LOG_DIVERGED);
            });
  }

  /** Tells the actor, and fails it right afterwards unless it has chosen a new position. */
  private void reportLostPosition(Reason reason, Throwable cause) {
    AtomicBoolean isDecided = new AtomicBoolean();
    send(
        new PartitionEvent.PositionLost<>(
            reason,
            next -> {
              if (!isDecided.getAndSet(true)) {
                isCaughtUp = false;
                start(next);
              }
            }));
    incarnation.send(
        () -> {
          if (!isDecided.getAndSet(true)) {
            throw new IllegalStateException(
                ("The actor cannot continue to read %s at %s, and has not chosen another position."
                        + " The reason is %s. Handle PartitionEvent.PositionLost, or delete the"
                        + " position that the actor has stored")
                    .formatted(partition, position, reason),
                cause);
          }
          return null;
        });
  }
}
