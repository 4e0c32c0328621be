package io.tidemark.multijvm;

import static io.tidemark.multijvm.ConductedCluster.await;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.Cluster;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.serialization.Serializer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.IntStream;

/**
 * An application that embeds a node with {@code tidemark-node.conf} and the settings in its only
 * argument. It reads commands from the standard input, and answers each on the standard error
 * stream, because the log goes to the standard output. Its JVM exits with its actor system.
 */
final class CoreNode {
  static final String RESPONSE_PREFIX = "response: ";

  private static final String TOPIC = "orders";
  private static final int PARTITIONS = 5;

  private final Node node;
  private final TidemarkClient client;
  private final Producer<String, String> producer;

  private CoreNode(ActorSystem<Void> system) {
    Tidemark tidemark = Tidemark.get(system);
    tidemark.joinCluster(system::terminate);
    this.node = Node.of(system);
    this.client = tidemark.client();
    this.producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
  }

  public static void main(String[] args) throws IOException {
    Config config =
        ConfigFactory.parseString(args[0])
            .withFallback(ConfigFactory.parseResources("tidemark-node.conf"))
            .withFallback(ConfigFactory.parseResources("tidemark-logging.conf"));
    ActorSystem<Void> system =
        ActorSystem.create(Behaviors.empty(), "shop", ConfigFactory.load(config));
    system.getWhenTerminated().thenRun(() -> Runtime.getRuntime().halt(0));
    CoreNode application = new CoreNode(system);
    var commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      try {
        System.err.println(RESPONSE_PREFIX + application.run(List.of(line.split(" "))));
      } catch (CompletionException e) {
        System.err.println(RESPONSE_PREFIX + e.getCause());
      }
    }
    Runtime.getRuntime().halt(0);
  }

  private Object run(List<String> command) {
    return switch (command.get(0)) {
      case "readiness" -> node.readiness().reasonNotReady().orElse("ready");
      case "dead-members" -> node.status().deadMembers();
      case "members" -> Cluster.get(node.system()).state().members().size();
      case "create" -> create(Integer.parseInt(command.get(1)));
      case "shard" -> startEntity();
      case "write" -> writeToEachPartition();
      case "drain" -> await(client.admin().drainBroker(Integer.parseInt(command.get(1))));
      case "unregister" -> await(client.admin().unregisterBroker(Integer.parseInt(command.get(1))));
      default -> throw new IllegalArgumentException("unknown command " + command);
    };
  }

  private String create(int replicas) {
    await(client.ensureTopic(NewTopic.of(TOPIC, PARTITIONS, replicas)));
    return "created";
  }

  /** Starts a shard type of plain Akka, whose coordinator then runs on the oldest member. */
  private String startEntity() {
    EntityTypeKey<String> type = EntityTypeKey.create(String.class, "Cart");
    ClusterSharding sharding = ClusterSharding.get(node.system());
    sharding.init(Entity.of(type, entity -> Behaviors.ignore()));
    IntStream.range(0, 10).forEach(id -> sharding.entityRefFor(type, "cart-" + id).tell("tea"));
    return "started";
  }

  private String writeToEachPartition() {
    for (int partition = 0; partition < PARTITIONS; partition++) {
      await(producer.send(new ProducerRecord<>(TOPIC, partition, "key", "value")));
    }
    return "written";
  }
}
