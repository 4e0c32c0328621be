package io.tidemark.entities.internal.journal;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.ActorRef;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.persistence.Persistence;
import akka.persistence.PersistentRepr;
import akka.persistence.PersistentRepr$;
import akka.persistence.journal.EventSeq;
import akka.persistence.journal.ReadEventAdapter;
import com.typesafe.config.ConfigFactory;
import io.tidemark.internal.entityjournal.StoredEvent;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PersistentEventConverterTest {
  private static final String SETTINGS =
      """
      akka.actor.provider = local
      akka.persistence.journal.inmem {
        event-adapters.reading = "%s"
        event-adapter-bindings."java.lang.String" = reading
      }
      """
          .formatted(Reading.class.getName());

  public static final class Reading implements ReadEventAdapter {
    @Override
    public EventSeq fromJournal(Object event, String manifest) {
      return EventSeq.single(event);
    }
  }

  private final ActorTestKit kit =
      ActorTestKit.create(ConfigFactory.load(ConfigFactory.parseString(SETTINGS)));

  @AfterEach
  void stop() {
    kit.shutdownTestKit();
  }

  @Test
  void an_event_keeps_its_manifest_timestamp_and_metadata_despite_an_adapter_that_only_reads() {
    var converter =
        new PersistentEventConverter(
            new PayloadSerialization(kit.system()),
            Persistence.get(kit.system()).adaptersFor("akka.persistence.journal.inmem"));
    PersistentRepr written =
        PersistentRepr$.MODULE$
            .apply("paid", 1, "order", "v2", false, ActorRef.noSender(), "writer")
            .withTimestamp(42)
            .withMetadata("origin");

    StoredEvent stored = converter.toStoredEvent(written).toCompletableFuture().join();
    var replayed = converter.toReplayedEvents("order", stored).toCompletableFuture().join().get(0);

    assertThat(replayed.manifest()).isEqualTo("v2");
    assertThat(replayed.timestamp()).isEqualTo(42);
    assertThat(replayed.metadata()).isEqualTo(written.metadata());
  }
}
