import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.kafka.ConsumerSettings;
import akka.kafka.ProducerSettings;
import akka.kafka.Subscriptions;
import akka.kafka.javadsl.Consumer;
import akka.kafka.javadsl.Producer;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.AppInfoParser;

/**
 * ConnectorApplication PORT KAFKA_PORT DIRECTORY: embeds a node, and uses it through Alpakka Kafka.
 */
public class ConnectorApplication {
  public static void main(String[] args) {
    String settings =
        """
        include required(classpath("tidemark-node.conf"))
        akka.remote.artery.canonical { hostname = "127.0.0.1", port = %1$s }
        akka.cluster.seed-nodes = ["akka://shop@127.0.0.1:%1$s"]
        tidemark.broker.id = 1
        tidemark.controller.voters = ["127.0.0.1:%1$s"]
        tidemark.kafka.port = %2$s
        tidemark.storage.directory = "%3$s"
        """
            .formatted((Object[]) args);
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(), "shop", ConfigFactory.load(ConfigFactory.parseString(settings)));
    try {
      Tidemark.get(system)
          .client()
          .createTopic("orders", 1, 1, Map.of())
          .toCompletableFuture()
          .join();
      System.out.println(
          "client "
              + AppInfoParser.getVersion()
              + " read "
              + writeAndRead(system, "127.0.0.1:" + args[1]));
    } finally {
      system.terminate();
    }
  }

  private static List<String> writeAndRead(ActorSystem<Void> system, String address) {
    Source.from(List.of("a", "b", "c"))
        .map(it -> new ProducerRecord<String, String>("orders", it))
        .runWith(
            Producer.plainSink(
                ProducerSettings.create(system, new StringSerializer(), new StringSerializer())
                    .withBootstrapServers(address)),
            system)
        .toCompletableFuture()
        .join();
    var reading =
        ConsumerSettings.create(system, new StringDeserializer(), new StringDeserializer())
            .withBootstrapServers(address)
            .withGroupId("shop")
            .withProperty("auto.offset.reset", "earliest");
    return Consumer.plainSource(reading, Subscriptions.topics("orders"))
        .map(it -> it.value())
        .take(3)
        .runWith(Sink.seq(), system)
        .toCompletableFuture()
        .join();
  }
}
