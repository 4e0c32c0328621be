package io.tidemark.bench.accounts;

import akka.actor.AbstractExtensionId;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.ExtensionIdProvider;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.cluster.Cluster;
import akka.stream.RestartSettings;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.Transactional;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.JournalProjection;
import io.tidemark.entities.Outbox;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.time.Duration;
import java.util.List;

/**
 * Makes a node copy keys in four ways, each to a topic of its own. Two groups copy those of {@link
 * #INPUT}. An outbox and a projection copy the IDs of accounts.
 */
public final class Relays extends AbstractExtensionId<Relays>
    implements ExtensionIdProvider, Extension {
  public static final String INPUT = "input";
  public static final String GROUP = "group";
  public static final String TRANSACTIONS = "transactions";
  public static final String OUTBOX = "outbox";
  public static final String PROJECTION = "projection";

  private static final RestartSettings RESTARTS =
      RestartSettings.create(Duration.ofMillis(200), Duration.ofSeconds(1), 0);

  @Override
  public Relays lookup() {
    return this;
  }

  @Override
  public Relays createExtension(ExtendedActorSystem system) {
    Cluster.get(system).registerOnMemberUp(() -> start(Adapter.toTyped(system)));
    return this;
  }

  private static void start(ActorSystem<?> system) {
    Tidemark node = Tidemark.get(system);
    var writing = ProducerSettings.create(node.client(), Serializer.string(), Serializer.string());
    var reading =
        ConsumerSettings.create(node.client(), Deserializer.string(), Deserializer.string());
    var producer = Producer.create(writing);
    Consumer.restartOnFailures(
            RESTARTS,
            () ->
                Consumer.committableSource(reading.withGroupId(GROUP), Subscriptions.topics(INPUT))
                    .mapAsync(
                        100,
                        it ->
                            producer
                                .send(copy(GROUP, it.record().key()))
                                .thenApply(sent -> it.committableOffset()))
                    .via(Committer.flow(CommitterSettings.create(node.client()))))
        .run(system);
    Consumer.restartOnFailures(
            RESTARTS,
            () ->
                Transactional.source(reading.withGroupId(TRANSACTIONS), Subscriptions.topics(INPUT))
                    .map(it -> it.produce(copy(TRANSACTIONS, it.record().key())))
                    .via(Transactional.flow(writing, "relay-" + node.brokerId())))
        .run(system);
    Outbox.start(
        system, OUTBOX, "Account", writing, it -> List.of(copy(OUTBOX, it.persistenceId())));
    JournalProjection.start(
        system, PROJECTION, "Account", it -> producer.send(copy(PROJECTION, it.persistenceId())));
  }

  private static ProducerRecord<String, String> copy(String topic, String key) {
    return new ProducerRecord<>(topic, key, "");
  }
}
