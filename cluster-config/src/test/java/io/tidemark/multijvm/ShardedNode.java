package io.tidemark.multijvm;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import akka.actor.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.PostStop;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.stream.Materializer;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.PartitionSharding;
import io.tidemark.cluster.Tidemark;
import io.tidemark.serialization.Deserializer;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.StringJoiner;

/**
 * The application of {@link ShardsFollowLeaders}. Each partition has an actor that consumes it, and
 * that responds to an {@code ActorRef} with all values that it has read.
 *
 * <p>An actor locks its partition's file for as long as it runs. The operating system thereby
 * notices a second actor in any process, and releases the lock of a process that is killed.
 */
final class ShardedNode {
  static final String TOPIC = "orders";
  static final int PARTITIONS = 6;
  static final EntityTypeKey<Object> TYPE = EntityTypeKey.create(Object.class, "readers");

  private ShardedNode() {}

  /** Runs a node that the conductor does not control. System properties have its own settings. */
  public static void main(String[] args) {
    String includes =
        """
        include classpath("tidemark-node.conf")
        include classpath("tidemark-logging.conf")
        akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
        """;
    ActorSystem<Void> system =
        ActorSystem.create(
            Behaviors.empty(), "tidemark", ConfigFactory.load(ConfigFactory.parseString(includes)));
    Tidemark.get(system).joinCluster(system::terminate);
    startActors(system);
  }

  static void startActors(ActorSystem<?> system) {
    PartitionSharding.of(system, TOPIC, PARTITIONS)
        .initPerPartition(TYPE, partition -> Behaviors.setup(context -> read(context, partition)));
  }

  private static Behavior<Object> read(ActorContext<Object> context, TopicPartition partition)
      throws IOException {
    FileChannel lock = lock(partition.partition());
    var settings =
        ConsumerSettings.create(
            Tidemark.get(context.getSystem()).client(),
            Deserializer.string(),
            Deserializer.string());
    var self = context.getSelf();
    Consumer.plainSource(settings, Subscriptions.assignmentFromEarliest(partition))
        .runForeach(record -> self.tell(record.value()), Materializer.createMaterializer(context));
    StringJoiner values = new StringJoiner(",");
    return Behaviors.receive(Object.class)
        .onMessage(
            String.class,
            value -> {
              values.add(value);
              return Behaviors.same();
            })
        .onMessage(
            ActorRef.class,
            replyTo -> {
              replyTo.tell(values.toString(), ActorRef.noSender());
              return Behaviors.same();
            })
        .onSignal(
            PostStop.class,
            signal -> {
              lock.close();
              return Behaviors.same();
            })
        .build();
  }

  /** Locks a partition's file, or creates {@link #duplicateMarker} if it is already locked. */
  static FileChannel lock(int partition) throws IOException {
    FileChannel file =
        FileChannel.open(duplicateMarker().resolveSibling(partition + ".lock"), CREATE, WRITE);
    boolean isLocked;
    try {
      isLocked = file.tryLock() != null;
    } catch (OverlappingFileLockException lockedInThisProcess) {
      isLocked = false;
    }
    if (!isLocked) {
      Files.writeString(duplicateMarker(), "partition " + partition);
    }
    return file;
  }

  /** Returns the file that exists if an actor has run twice at once. */
  static Path duplicateMarker() {
    return Path.of(System.getProperty(ConductedCluster.DIRECTORY)).resolveSibling("duplicate");
  }
}
