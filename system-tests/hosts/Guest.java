import akka.actor.ActorRef;
import akka.actor.ActorSystem;
import akka.actor.Props;
import akka.cluster.Cluster;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ShardRegion;
import akka.pattern.Patterns;
import akka.persistence.AbstractPersistentActor;
import com.fasterxml.jackson.core.JsonFactory;
import io.tidemark.client.NewTopic;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.TidemarkClient;
import io.tidemark.cluster.Tidemark;
import io.tidemark.machine.Command;
import io.tidemark.machine.MachineType;
import io.tidemark.machine.Machines;
import io.tidemark.serialization.Serializer;
import java.io.File;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/**
 * The program that runs inside each host. Every round is a new process, which adds 1 to a state
 * machine and to an entity, and checks that the earlier rounds' writes are still there. It also
 * takes a backup and deletes a topic, because these steps rename and delete files.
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
      expect(round, await(Patterns.ask(startVisits(system), "anna", TIMEOUT)));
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
    return stage.toCompletableFuture().get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
  }

  private static void expect(Object expected, Object actual) {
    if (!expected.equals(actual)) {
      throw new IllegalStateException("expected " + expected + ", but got " + actual);
    }
  }
}
