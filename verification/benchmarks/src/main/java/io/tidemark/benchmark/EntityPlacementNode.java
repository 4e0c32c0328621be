package io.tidemark.benchmark;

import static java.nio.charset.StandardCharsets.UTF_8;

import akka.actor.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Adapter;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.HashCodeMessageExtractor;
import akka.cluster.sharding.typed.ShardingEnvelope;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import com.typesafe.config.ConfigFactory;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.NodeAddresses;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.cluster.internal.sharding.PartitionNodes;
import io.tidemark.entities.JournalSharding;
import io.tidemark.internal.entityjournal.JournalTopic;
import io.tidemark.internal.entityjournal.StreamId;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * One node of {@link EntityPlacementBenchmark}. Like a service behind a load balancer, it sends
 * commands to random entities anywhere in the cluster. Each command persists an event of 250 bytes.
 *
 * <p>Each line of its input names an entity type, the number of commands in flight and the seconds.
 * It responds with the number of events, the number of those that were written on their leader, and
 * the median and the 99th percentile of the latency in microseconds.
 */
public final class EntityPlacementNode {
  static final String RESULT = "result: ";

  private static final JournalTopic JOURNAL = JournalTopic.DEFAULT;
  private static final int ENTITIES = 1_000;
  private static final int HASH_SHARDS = 30;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  /** A command is the reference for its reply, which says whether the entity is on its leader. */
  private final class Writer extends EventSourcedBehavior<ActorRef, byte[], Long> {
    private final int partition;

    Writer(String type, String id) {
      super(PersistenceId.of(type, id));
      this.partition = partitionOf(type, id);
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<ActorRef, byte[], Long> commandHandler() {
      return (count, replyTo) ->
          Effect()
              .persist(new byte[250])
              .thenRun(() -> replyTo.tell(leads(partition), ActorRef.noSender()));
    }

    @Override
    public EventHandler<Long, byte[]> eventHandler() {
      return (count, event) -> count + 1;
    }
  }

  private final ActorSystem<Void> system =
      ActorSystem.create(
          Behaviors.empty(),
          "entities",
          ConfigFactory.load(
              ConfigFactory.parseString(
                  """
                  include classpath("tidemark-node.conf")
                  include classpath("tidemark-logging.conf")
                  include classpath("tidemark-journal.conf")
                  akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
                  akka.loglevel = ERROR
                  akka.remote.artery.canonical.hostname = "127.0.0.1"
                  # Each node must get its share of the shards from the start.
                  akka.cluster.min-nr-of-members = 3
                  akka.cluster.role.tidemark.min-nr-of-members = 3
                  """)));
  private final Tidemark tidemark = Tidemark.get(system);
  private final Node node = Node.of(system);
  private final String address = NodeAddresses.hostPort(system.address());
  private final Histogram latencyMicros = new ConcurrentHistogram(TIMEOUT.toNanos() / 500, 2);
  private final LongAdder eventsOnLeader = new LongAdder();

  private EntityPlacementNode() {}

  public static void main(String[] args) throws IOException {
    var node = new EntityPlacementNode();
    node.start();
    System.out.println(RESULT);
    BufferedReader turns = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String turn = turns.readLine(); turn != null; turn = turns.readLine()) {
      String[] words = turn.split(" ", -1);
      try {
        node.run(words[0], Integer.parseInt(words[1]), Integer.parseInt(words[2]));
      } catch (RuntimeException e) {
        e.printStackTrace();
        break;
      }
    }
    // The benchmark has failed, or has been killed.
    Runtime.getRuntime().halt(1);
  }

  private void start() {
    tidemark.joinCluster(system::terminate);
    tidemark.whenReady().toCompletableFuture().join();
    ClusterSharding sharding = ClusterSharding.get(system);
    sharding.init(
        entity("hash").withMessageExtractor(new HashCodeMessageExtractor<ActorRef>(HASH_SHARDS)));
    JournalSharding.init(system, entity("leader"));
  }

  private Entity<ActorRef, ShardingEnvelope<ActorRef>> entity(String type) {
    return Entity.of(
        EntityTypeKey.create(ActorRef.class, type),
        context -> new Writer(type, context.getEntityId()));
  }

  private static int partitionOf(String type, String id) {
    return JOURNAL.partitionOf(StreamId.Kind.EVENTS.of(PersistenceId.of(type, id).id()));
  }

  private boolean leads(int partition) {
    return address.equals(
        PartitionNodes.of(node.broker().image(), JOURNAL.topic(), partition).leader());
  }

  private void run(String type, int inFlight, int seconds) {
    latencyMicros.reset();
    eventsOnLeader.reset();
    EntityTypeKey<ActorRef> key = EntityTypeKey.create(ActorRef.class, type);
    long endNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
    var senders = Stream.generate(CompletableFuture<Void>::new).limit(inFlight).toList();
    senders.forEach(finished -> sendUntil(key, endNanos, finished));
    senders.forEach(CompletableFuture::join);
    System.out.println(
        RESULT
            + "%s %s %s %s"
                .formatted(
                    latencyMicros.getTotalCount(),
                    eventsOnLeader.sum(),
                    latencyMicros.getValueAtPercentile(50),
                    latencyMicros.getValueAtPercentile(99)));
  }

  private void sendUntil(
      EntityTypeKey<ActorRef> type, long endNanos, CompletableFuture<Void> finished) {
    long sentNanos = System.nanoTime();
    if (sentNanos - endNanos >= 0) {
      finished.complete(null);
      return;
    }
    ClusterSharding.get(system)
        .entityRefFor(type, "account-" + ThreadLocalRandom.current().nextInt(ENTITIES))
        .<Boolean>ask(Adapter::toClassic, TIMEOUT)
        .whenCompleteAsync(
            (isOnLeader, failure) -> {
              if (failure != null) {
                finished.completeExceptionally(failure);
                return;
              }
              latencyMicros.recordValue((System.nanoTime() - sentNanos) / 1_000);
              eventsOnLeader.add(isOnLeader ? 1 : 0);
              sendUntil(type, endNanos, finished);
            },
            system.executionContext());
  }
}
