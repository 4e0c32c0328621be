package io.tidemark.internal.storage;

import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Props;
import akka.persistence.AbstractPersistentActor;
import akka.persistence.SaveSnapshotFailure;
import akka.persistence.SaveSnapshotSuccess;
import akka.testkit.javadsl.TestKit;
import java.io.Serializable;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;

class FaultySerializerTest {
  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final Semaphore ENTERED = new Semaphore(0);
  private static final Semaphore GATE = new Semaphore(0);
  private static final ActorSystem SYSTEM =
      ActorSystem.create("faulty", TestConfig.withJournal("os"));

  private final TestKit probe = new TestKit(SYSTEM);

  record Faulty(boolean blocks) implements Serializable {
    private Object writeReplace() {
      if (!blocks) {
        throw new OutOfMemoryError("as the test says");
      }
      ENTERED.release();
      GATE.acquireUninterruptibly();
      return "slow";
    }
  }

  /** Stores each message as a snapshot and as an event. */
  private final class Writer extends AbstractPersistentActor {
    @Override
    public String persistenceId() {
      return self().path().name();
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().matchAny(event -> {}).build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(SaveSnapshotSuccess.class, it -> report("saved"))
          .match(SaveSnapshotFailure.class, it -> report("not saved"))
          .matchAny(
              it -> {
                saveSnapshot(it);
                persist(it, event -> report("stored"));
              })
          .build();
    }

    @Override
    public void onPersistRejected(Throwable cause, Object event, long seqNr) {
      report("rejected");
    }

    private void report(String result) {
      probe.getRef().tell(result, self());
    }
  }

  @AfterAll
  static void stop() {
    TestKit.shutdownActorSystem(SYSTEM);
  }

  private void write(Object event) {
    SYSTEM.actorOf(Props.create(Writer.class, Writer::new)).tell(event, ActorRef.noSender());
  }

  @Test
  void a_blocking_serializer_does_not_delay_the_events_and_snapshots_of_other_actors()
      throws Exception {
    write(new Faulty(true));
    ENTERED.acquire(2);

    write("quick");
    probe.expectMsgAllOfWithin(WAIT, "stored", "saved");
    GATE.release(2);
    probe.expectMsgAllOfWithin(WAIT, "stored", "saved");
  }

  @Test
  void an_out_of_memory_error_in_a_serializer_fails_only_the_affected_event_and_snapshot() {
    write(new Faulty(false));
    write("good");

    probe.expectMsgAllOfWithin(WAIT, "rejected", "not saved", "stored", "saved");
  }
}
