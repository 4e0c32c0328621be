package io.tidemark.bench.limits;

import akka.persistence.AbstractPersistentActor;
import akka.persistence.Recovery;
import akka.persistence.RecoveryCompleted;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;

/**
 * A persistent actor with which benchmarks fill the replicated journal and detect lost events. It
 * verifies the content and order of the events that it recovers, writes the events that one {@link
 * EntityRequest} asks for, and then stops, as a passivated entity would.
 */
final class CheckedEntity extends AbstractPersistentActor {
  private static final String WRITE = "write";

  private final int id;
  private final EntityRequest request;
  private final CompletableFuture<EntityOutcome> result;
  private EntityOutcome outcome = EntityOutcome.RECOVERY_FAILED;
  private long replayed;
  private boolean isIntact = true;

  CheckedEntity(int id, EntityRequest request, CompletableFuture<EntityOutcome> result) {
    this.id = id;
    this.request = request;
    this.result = result;
  }

  @Override
  public String persistenceId() {
    return "Checked|" + id;
  }

  @Override
  public Recovery recovery() {
    return request.acknowledged() == 0 ? Recovery.none() : Recovery.create();
  }

  @Override
  public Receive createReceiveRecover() {
    return receiveBuilder()
        .match(byte[].class, event -> isIntact &= Arrays.equals(event, event(++replayed)))
        .match(RecoveryCompleted.class, completed -> getSelf().tell(WRITE, getSelf()))
        .build();
  }

  @Override
  public Receive createReceive() {
    return receiveBuilder().matchEquals(WRITE, write -> write()).build();
  }

  private void write() {
    if (!isIntact || replayed < request.acknowledged()) {
      stopWith(EntityOutcome.DATA_LOST);
      return;
    }
    outcome = EntityOutcome.NOT_ACKNOWLEDGED;
    List<byte[]> events =
        LongStream.rangeClosed(lastSequenceNr() + 1, request.target())
            .mapToObj(this::event)
            .toList();
    if (events.isEmpty()) {
      stopWith(EntityOutcome.DONE);
    } else {
      // The events are written atomically, so the first callback acknowledges all of them.
      persistAll(events, stored -> stopWith(EntityOutcome.DONE));
    }
  }

  private byte[] event(long sequenceNr) {
    return Payloads.of(id, sequenceNr, request.eventBytes());
  }

  @Override
  public void onPersistRejected(Throwable cause, Object event, long sequenceNr) {
    super.onPersistRejected(cause, event, sequenceNr);
    stopWith(EntityOutcome.NOT_ACKNOWLEDGED);
  }

  private void stopWith(EntityOutcome reached) {
    outcome = reached;
    getContext().stop(getSelf());
  }

  /** Akka also stops the actor if its recovery or its write fails. */
  @Override
  public void postStop() {
    result.complete(outcome);
  }
}
