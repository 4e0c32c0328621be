package shop;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.stream.javadsl.Sink;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.RecordMetadata;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.Map;
import java.util.concurrent.ExecutionException;

/** A node that writes each line of its input as an order, and prints the orders of all nodes. */
public final class Orders {
  private Orders() {}

  public static void main(String[] args) throws Exception {
    Config config = ConfigFactory.load();
    Tidemark.checkSettings(config); // A wrong setting ends the process here.
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop", config);
    Tidemark node = Tidemark.get(system);
    node.joinCluster(system::terminate);
    node.refused().thenRun(system::terminate); // The directory belongs to another cluster.
    TidemarkClient tidemark = node.client();
    createTopic(tidemark);
    System.out.println("node " + node.brokerId() + " takes orders");

    Consumer.plainSource(
            ConsumerSettings.create(tidemark, Deserializer.string(), Deserializer.string()),
            Subscriptions.assignmentFromEarliest(new TopicPartition("orders", 0)))
        .runWith(
            Sink.foreach(
                order ->
                    System.out.println(
                        order.offset() + ": " + order.value() + " for " + order.key())),
            system);

    Producer<String, String> orders =
        Producer.create(
            ProducerSettings.create(tidemark, Serializer.string(), Serializer.string()));
    BufferedReader typed = new BufferedReader(new InputStreamReader(System.in));
    for (String line = typed.readLine(); line != null; line = typed.readLine()) {
      try {
        RecordMetadata written =
            orders
                .send(new ProducerRecord<>("orders", "table-" + node.brokerId(), line))
                .toCompletableFuture()
                .get();
        System.out.println("acknowledged with offset " + written.offset());
      } catch (ExecutionException e) {
        System.out.println("not acknowledged: " + e.getCause().getMessage());
      }
    }
    System.exit(0); // The node stops in order, as on SIGTERM.
  }

  /** One partition with three replicas. It tries again until all three nodes run. */
  private static void createTopic(TidemarkClient tidemark) throws InterruptedException {
    while (true) {
      try {
        Map<String, String> configs = Map.of("retention-time", "7 d");
        NewTopic orders = NewTopic.of("orders", 1, 3).withConfigs(configs);
        tidemark.ensureTopic(orders).toCompletableFuture().get();
        return;
      } catch (ExecutionException e) {
        System.out.println("waiting: " + e.getCause().getMessage());
        Thread.sleep(2_000);
      }
    }
  }
}
