package io.tidemark.testkit;

import akka.japi.Pair;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerEvent;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.serialization.Deserializer;
import io.tidemark.testkit.internal.nodes.InProcessNodes;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** A member of a group that takes some records, commits each, and leaves. */
final class GroupRun {
  private final CompletableFuture<Void> assigned = new CompletableFuture<>();
  private final Pair<Consumer.Control, CompletionStage<List<String>>> run;

  GroupRun(
      TidemarkTestKit tidemark,
      TidemarkClient client,
      String group,
      String topic,
      int recordCount) {
    ConsumerSettings<String, String> settings =
        ConsumerSettings.create(client, Deserializer.string(), Deserializer.string())
            .withGroupId(group)
            .withListener(this::handleEvent);
    run =
        Consumer.committableSource(settings, Subscriptions.topics(topic))
            .take(recordCount)
            .mapAsync(
                1,
                it -> it.committableOffset().commit().thenApply(committed -> it.record().value()))
            .toMat(Sink.seq(), Keep.both())
            .run(tidemark.system());
  }

  static List<String> consume(
      TidemarkTestKit tidemark, String group, String topic, int recordCount) {
    return new GroupRun(tidemark, tidemark.client(), group, topic, recordCount).values();
  }

  private void handleEvent(ConsumerEvent event) {
    if (event instanceof ConsumerEvent.Assigned) {
      assigned.complete(null);
    }
  }

  void awaitAssigned() {
    InProcessNodes.await(assigned);
  }

  List<String> values() {
    List<String> taken = InProcessNodes.await(run.second());
    InProcessNodes.await(run.first().isShutdown());
    return taken;
  }
}
