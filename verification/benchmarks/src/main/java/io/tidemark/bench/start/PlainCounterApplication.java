package io.tidemark.bench.start;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.serialization.JSerializer;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;

/**
 * Runs the counter as a sharded persistent entity without Tidemark, as the baseline of {@code bench
 * start}. Its event is serialized with Jackson, and stored in memory.
 */
public final class PlainCounterApplication {
  static final String SETTINGS =
      """
      akka.actor.provider = cluster
      akka.actor.serializers.added = "io.tidemark.bench.start.PlainCounterApplication$AddedSerializer"
      akka.actor.serialization-bindings."io.tidemark.bench.start.PlainCounterApplication$Added" = added
      akka.remote.artery.canonical { hostname = "127.0.0.1", port = %1$s }
      akka.remote.artery.bind.bind-timeout = 60 s
      akka.logger-startup-timeout = 60 s
      akka.cluster.seed-nodes = ["%2$s://shop@127.0.0.1:%1$s"]
      akka.cluster.downing-provider-class = "akka.cluster.sbr.SplitBrainResolverProvider"
      akka.persistence.journal.plugin = "akka.persistence.journal.inmem"
      akka.persistence.journal.inmem.test-serialization = on
      """;

  record Add(long amount, ActorRef<Long> replyTo) {}

  record Added(long amount) {}

  /** Stores the event as JSON, as a state machine's events are stored. */
  public static final class AddedSerializer extends JSerializer {
    private final ObjectMapper mapper = new ObjectMapper();

    @Override
    public int identifier() {
      return 1_000;
    }

    @Override
    public boolean includeManifest() {
      return false;
    }

    @Override
    public byte[] toBinary(Object event) {
      try {
        return mapper.writeValueAsBytes(event);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public Object fromBinaryJava(byte[] bytes, Class<?> manifest) {
      try {
        return mapper.readValue(bytes, Added.class);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  private static final class Counter extends EventSourcedBehavior<Add, Added, Long> {
    Counter(String id) {
      super(PersistenceId.ofUniqueId(id));
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Add, Added, Long> commandHandler() {
      return (total, command) ->
          Effect()
              .persist(new Added(command.amount()))
              .thenReply(command.replyTo(), newTotal -> newTotal);
    }

    @Override
    public EventHandler<Long, Added> eventHandler() {
      return (total, event) -> total + event.amount();
    }
  }

  private PlainCounterApplication() {}

  public static void main(String[] args) {
    ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "shop");
    var counters = EntityTypeKey.create(Add.class, "Counter");
    ClusterSharding sharding = ClusterSharding.get(system);
    sharding.init(Entity.of(counters, entity -> new Counter(entity.getEntityId())));
    FirstReply.printAndExit(
        sharding
            .entityRefFor(counters, "invoices")
            .ask(replyTo -> new Add(1, replyTo), Duration.ofMinutes(1)));
  }
}
