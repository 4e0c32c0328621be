import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Props;
import akka.cluster.Cluster;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ShardRegion;
import akka.pattern.Patterns;
import akka.persistence.AbstractPersistentActor;
import akka.stream.javadsl.Source;
import com.fasterxml.jackson.core.JsonFactory;
import io.tidemark.client.Committer;
import io.tidemark.client.CommitterSettings;
import io.tidemark.client.Consumer;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.Subscriptions;
import io.tidemark.client.Table;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.JournalQueries;
import io.tidemark.machines.Command;
import io.tidemark.machines.MachineType;
import io.tidemark.machines.Machines;
import io.tidemark.serialization.Deserializer;
import io.tidemark.serialization.Serializer;
import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The program that runs inside each host. Every round is a new process, which adds 1 to a state
 * machine and to an entity, and checks that the earlier rounds' writes are still there. It also
 * takes a backup and deletes a topic, because these steps rename and delete files. The features that
 * are built on streams run too, because they would hang if they needed a host's blocked common pool.
 */
public final class Guest {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  record Add(double amount) implements Command<Double, Double> {}

  record Added(double amount) {}

  private static final MachineType<Added, Double> TOTAL =
      MachineType.<Added, Double>of("total", 0.0)
          .onCommand(
              Add.class,
              (total, add, effects) -> effects.persist(new Added(add.amount())).thenReply(it -> it))
          .onEvent(Added.class, (total, added) -> total + added.amount());

  /** Counts its messages, and replies with the count. */
  public static final class Visits extends AbstractPersistentActor {
    private int count;

    @Override
    public String persistenceId() {
      return "Visits|" + self().path().name();
    }

    @Override
    public Receive createReceiveRecover() {
      return receiveBuilder().match(String.class, visit -> count++).build();
    }

    @Override
    public Receive createReceive() {
      return receiveBuilder()
          .match(String.class, visit -> persist(visit, stored -> sender().tell(++count, self())))
          .build();
    }
  }

  private Guest() {}

  /** Runs the round that the system property "round" names, and ends it as "ending" says. */
  public static void run(ActorSystem system) {
    int round = Integer.getInteger("round");
    try {
      var total = Machines.get(system).init(TOTAL).refFor("größe");
      await(Tidemark.get(system).whenReady());
      expect((double) round, await(total.ask(new Add(1))));
      expect(round, await(visit(system, "anna").thenApplyAsync(it -> it, Runnable::run)));
      useStreams(system, round);
      backUpAndDeleteTopic(Tidemark.get(system).client());
    } catch (Exception | LinkageError e) {
      e.printStackTrace();
      Runtime.getRuntime().halt(2);
    }
    System.out.printf(
        "Round %s passed on %s with Jackson %s%n",
        round, System.getProperty("os.name"), new JsonFactory().version());
    switch (System.getProperty("ending")) {
      case "terminate" -> system.terminate();
      case "crash" -> Runtime.getRuntime().halt(9);
      case "down" -> Cluster.get(system).down(Cluster.get(system).selfAddress());
      default -> System.out.println("Waiting for SIGTERM");
    }
  }

  private static ActorRef startVisits(ActorSystem system) {
    var byMessage =
        new ShardRegion.HashCodeMessageExtractor(1) {
          @Override
          public String entityId(Object message) {
            return message.toString();
          }
        };
    return ClusterSharding.get(system).start("Visits", Props.create(Visits.class), byMessage);
  }

  /** An entity stores an event, which a query publishes to a topic. */
  private static void useStreams(ActorSystem system, int round) throws Exception {
    TidemarkClient client = Tidemark.get(system).client();
    String name = "visitor-" + round;
    String id = "Visits|" + name;
    var producer = ProducerSettings.create(client, Serializer.string(), Serializer.string());
    var consumer = ConsumerSettings.create(client, Deserializer.string(), Deserializer.string());
    await(client.ensureTopic(NewTopic.of(name, 1).withConfigs(Map.of("cleanup-policy", "compact"))));

    expect(1, await(visit(system, name).thenApplyAsync(it -> it, Runnable::run)));
    await(
        JournalQueries.get(system)
            .eventsByPersistenceId(id, 1, 1)
            .map(envelope -> new ProducerRecord<>(name, name, "visited"))
            .runWith(Producer.plainSink(producer), system));
    var group = consumer.withGroupId(name).withOffsetReset(ConsumerSettings.OffsetReset.EARLIEST);
    var received = new CompletableFuture<String>();
    var consuming =
        Consumer.committableSource(group, Subscriptions.topics(name))
            .map(
                message -> {
                  received.complete(message.record().value());
                  return message.committableOffset();
                })
            .toMat(
                Committer.sink(CommitterSettings.create(client)), Consumer::createDrainingControl)
            .run(system);
    expect("visited", await(received));
    await(consuming.drainAndShutdown());
    expect(name, await(JournalQueries.get(system).loadEnvelope(id, 1)).event());

    var record = new ProducerRecord<>(name, name, "left");
    await(Source.single(record).runWith(Producer.plainSink(producer), system));
    Table<String, String> table = Table.of(consumer, name);
    await(table.caughtUp());
    expect(Map.of(name, "left"), table.snapshot());
    await(table.stop());

    await(client.admin().describeGroup(name));
    await(client.admin().setGroupOffsets(name, Map.of(new TopicPartition(name, 0), 0L)));
    await(client.admin().compact(name));
  }

  /** Returns Akka's own stage, whose callbacks would run on the common pool. */
  @SuppressWarnings("unchecked")
  private static CompletionStage<Integer> visit(ActorSystem system, String name) {
    CompletionStage<?> reply = Patterns.ask(startVisits(system), name, TIMEOUT);
    return (CompletionStage<Integer>) reply;
  }

  private static void backUpAndDeleteTopic(TidemarkClient client) throws Exception {
    UUID topic = await(client.ensureTopic(NewTopic.of("orders", 1)));
    var producer =
        Producer.create(ProducerSettings.create(client, Serializer.string(), Serializer.string()));
    expect(0L, await(producer.send(new ProducerRecord<>("orders", "anna", "tea"))).offset());
    await(client.admin().backups().take(progress -> {}));
    expect(List.of(), await(client.admin().backups().verify("", progress -> {})).problems());

    expect(true, hasFolder(topic));
    await(client.admin().deleteTopic("orders"));
    long began = System.nanoTime();
    while (hasFolder(topic) && System.nanoTime() - began < TIMEOUT.toNanos()) {
      Thread.sleep(50);
    }
    expect(false, hasFolder(topic));
  }

  private static boolean hasFolder(UUID topic) {
    return new File("data/journal").list((parent, name) -> name.startsWith(topic + "-")).length > 0;
  }

  private static <T> T await(CompletionStage<T> stage) throws Exception {
    // The callback would never run if the stage needed a blocked common pool.
    return stage.thenApply(it -> it).toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw new IllegalStateException("expected " + expected + ", but got " + actual);
    }
  }
}
