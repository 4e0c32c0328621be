package io.tidemark.benchmark;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.cluster.Tidemark;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Writes events of 250 bytes, and recovers entities, on whichever journal the configuration names.
 * {@code benchmarks/journals/run} starts it. Arguments: a name, the number of events for each busy
 * entity, and the IDs of the further processes whose processor time counts. With 0 events, it is
 * only a node.
 */
public final class EntityBenchmark {
  private static final int BUSY_ENTITIES = 200;
  private static final long TIMEOUT_SECONDS = 120;

  /** Writes so many events one after the other, and stops. */
  private static final class Writer extends EventSourcedBehavior<Integer, byte[], Long> {
    private final ActorContext<Integer> context;
    private final Runnable done;

    Writer(ActorContext<Integer> context, String id, Runnable done) {
      super(PersistenceId.of("Writer", id));
      this.context = context;
      this.done = done;
    }

    @Override
    public Long emptyState() {
      return 0L;
    }

    @Override
    public CommandHandler<Integer, byte[], Long> commandHandler() {
      return (count, left) ->
          left == 0
              ? Effect().none().thenRun(done::run).thenStop()
              : Effect().persist(new byte[250]).thenRun(() -> context.getSelf().tell(left - 1));
    }

    @Override
    public EventHandler<Long, byte[]> eventHandler() {
      return (count, event) -> count + 1;
    }
  }

  private final ActorSystem<Void> system = ActorSystem.create(Behaviors.empty(), "entities");
  private final Map<String, Object> figures = new LinkedHashMap<>();
  private final List<String> others;

  private EntityBenchmark(List<String> others) {
    this.others = others;
  }

  public static void main(String[] args) throws Exception {
    EntityBenchmark it = new EntityBenchmark(List.of(args).subList(2, args.length));
    int events = Integer.parseInt(args[1]);
    if (it.system.settings().config().hasPath("tidemark.broker.id")) {
      Tidemark.get(it.system).joinCluster(() -> {});
    }
    if (events == 0) {
      return;
    }
    try {
      it.run("warm", BUSY_ENTITIES, BUSY_ENTITIES, events / 2);
      it.run("short", 5 * events, BUSY_ENTITIES, 20);
      it.run("short", 5 * events, 16, 0);
      it.figures.clear();
      it.figures.put("journal", args[0]);
      it.run("lone", 1, 1, 2 * events);
      it.run("busy", BUSY_ENTITIES, BUSY_ENTITIES, events);
      it.run("short", 5 * events, 16, 0);
      System.out.println(new ObjectMapper().writeValueAsString(it.figures));
    } finally {
      it.system.terminate();
    }
  }

  /** Without events, it measures the recovery of the entities with this name. */
  private void run(String name, int entities, int atOnce, int events) throws InterruptedException {
    Semaphore free = new Semaphore(atOnce);
    long processorNanos = processorNanos();
    long begunAt = System.nanoTime();
    for (int i = 0; i < entities; i++) {
      acquire(free, 1);
      String id = name + "-" + i;
      system
          .systemActorOf(
              Behaviors.<Integer>setup(context -> new Writer(context, id, free::release)),
              id + "-" + begunAt,
              Props.empty())
          .tell(events);
    }
    acquire(free, atOnce);
    long count = (long) entities * Math.max(1, events);
    String what = events == 0 ? "recoveries" : name + "Events";
    figures.put(what + "PerSecond", count * 1_000_000_000 / (System.nanoTime() - begunAt));
    figures.put(what + "CpuMicros", (processorNanos() - processorNanos) / 1_000 / count);
  }

  private static void acquire(Semaphore free, int permits) throws InterruptedException {
    if (!free.tryAcquire(permits, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("no entity has finished for " + TIMEOUT_SECONDS + " s");
    }
  }

  private long processorNanos() {
    Stream<ProcessHandle> further =
        others.stream()
            .map(pid -> ProcessHandle.of(Long.parseLong(pid)).orElseThrow())
            .flatMap(it -> Stream.concat(Stream.of(it), it.descendants()));
    return Stream.concat(Stream.of(ProcessHandle.current()), further)
        .mapToLong(it -> it.info().totalCpuDuration().orElse(Duration.ZERO).toNanos())
        .sum();
  }
}
