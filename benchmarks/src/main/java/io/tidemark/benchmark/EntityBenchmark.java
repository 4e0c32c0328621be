package io.tidemark.benchmark;

import akka.actor.typed.ActorSystem;
import akka.actor.typed.Props;
import akka.actor.typed.javadsl.ActorContext;
import akka.actor.typed.javadsl.Behaviors;
import akka.persistence.query.Offset;
import akka.persistence.typed.PersistenceId;
import akka.persistence.typed.javadsl.CommandHandler;
import akka.persistence.typed.javadsl.Effect;
import akka.persistence.typed.javadsl.EventHandler;
import akka.persistence.typed.javadsl.EventSourcedBehavior;
import akka.stream.KillSwitches;
import akka.stream.SharedKillSwitch;
import akka.stream.javadsl.Source;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.JournalQueries;
import io.tidemark.internal.protocol.TopicName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Writes events of 250 bytes, and recovers entities, on whichever journal the configuration names.
 * {@code benchmarks/journals/run} starts it. Arguments: a name, the number of events for each busy
 * entity, and the IDs of the further processes whose processor time counts. With 0 events, it is
 * only a node. The name "queries" measures what queries cost on the replicated journal.
 */
public final class EntityBenchmark {
  private static final int BUSY_ENTITIES = 200;
  private static final long TIMEOUT_SECONDS = 120;
  private static final int TAGS = 50;
  private static final int QUERIES_BY_ID = 2_000;
  private static final int RARE_EVERY = 10_000;

  /** Writes so many events one after the other, and stops. */
  private static final class Writer extends EventSourcedBehavior<Integer, byte[], Long> {
    private final ActorContext<Integer> context;
    private final Runnable done;
    private final Supplier<Set<String>> tags;

    Writer(ActorContext<Integer> context, String id, Runnable done, Supplier<Set<String>> tags) {
      super(PersistenceId.of("Writer", id));
      this.context = context;
      this.done = done;
      this.tags = tags;
    }

    @Override
    public Set<String> tagsFor(byte[] event) {
      return tags.get();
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
  private Supplier<Set<String>> tags = Set::of;

  private EntityBenchmark(List<String> others) {
    this.others = others;
  }

  public static void main(String[] args) throws Exception {
    EntityBenchmark it = new EntityBenchmark(List.of(args).subList(2, args.length));
    int events = Integer.parseInt(args[1]);
    if (it.system.settings().config().hasPath("tidemark.broker.id")) {
      Tidemark.get(it.system).joinCluster(() -> {});
      Tidemark.get(it.system).whenReady().toCompletableFuture().join();
    }
    if (events == 0) {
      return;
    }
    try {
      if (args[0].equals("queries")) {
        it.queries(events);
      } else {
        it.entities(args[0], events);
      }
      System.out.println(new ObjectMapper().writeValueAsString(it.figures));
    } finally {
      it.system.terminate();
    }
  }

  private void entities(String journal, int events) throws InterruptedException {
    run("warm", BUSY_ENTITIES, BUSY_ENTITIES, events / 2);
    run("short", 5 * events, BUSY_ENTITIES, 20);
    run("short", 5 * events, 16, 0);
    figures.clear();
    figures.put("journal", journal);
    run("lone", 1, 1, 2 * events);
    run("busy", BUSY_ENTITIES, BUSY_ENTITIES, events);
    run("short", 5 * events, 16, 0);
  }

  /** It writes about 1,000 times so many events in all. Each event reaches one live query. */
  private void queries(int events) throws Exception {
    AtomicReference<String> prefix = new AtomicReference<>("warm");
    AtomicLong written = new AtomicLong();
    tags =
        () -> {
          long count = written.incrementAndGet();
          String tag = prefix.get() + count % TAGS;
          return count % RARE_EVERY == 0 ? Set.of(tag, "rare") : Set.of(tag);
        };
    JournalQueries queries = JournalQueries.get(system);
    int each = Math.max(1, events * BUSY_ENTITIES / QUERIES_BY_ID);
    withQueries(TAGS, it -> queries.eventsByTag("warm" + it, Offset.noOffset()), "warm", 2 * each);
    prefix.set("tag");
    withQueries(TAGS, it -> queries.eventsByTag("tag" + it, Offset.noOffset()), "byTag", each);
    run("alone", QUERIES_BY_ID, BUSY_ENTITIES, 1);
    run("alone", QUERIES_BY_ID, BUSY_ENTITIES, each);
    withQueries(
        QUERIES_BY_ID,
        it -> queries.eventsByPersistenceId("Writer|byId-" + it, 1, Long.MAX_VALUE),
        "byId",
        each);
    figures.keySet().removeIf(it -> it.startsWith("warm"));
    figures.put("events", written.get());
    figures.put("rareReadBytes", readRareTag(queries));
    var cleaned =
        Tidemark.get(system)
            .client()
            .admin()
            .compact(TopicName.JOURNAL)
            .toCompletableFuture()
            .join();

    figures.put("rareReadBytesCleaned", readRareTag(queries));
    figures.put(
        "journalBytes",
        cleaned.replicas().stream().mapToLong(it -> it.remainingBytes()).sum()
            / (1 + others.size()));
  }

  private void withQueries(int count, IntFunction<Source<?, ?>> query, String round, int events)
      throws InterruptedException {
    SharedKillSwitch stop = KillSwitches.shared("queries");
    Semaphore delivered = new Semaphore(0);
    for (int i = 0; i < count; i++) {
      query.apply(i).map(it -> 1).via(stop.<Integer>flow()).runForeach(delivered::release, system);
    }
    // The first pass has the start of the queries, and the second replaces its figures.
    for (int each : List.of(1, events)) {
      long before = processorNanos();
      run(round, QUERIES_BY_ID, BUSY_ENTITIES, each);
      acquire(delivered, QUERIES_BY_ID * each);
      figures.put(
          round + "EventsCpuMicros", (processorNanos() - before) / 1_000 / QUERIES_BY_ID / each);
    }
    stop.shutdown();
  }

  /** Returns the bytes that this process has read meanwhile, from files and sockets. */
  private long readRareTag(JournalQueries queries) throws IOException {
    long before = readBytes();
    figures.put(
        "rareEvents",
        queries
            .currentEventsByTag("rare", Offset.noOffset())
            .runFold(0, (count, it) -> count + 1, system)
            .toCompletableFuture()
            .join());
    return readBytes() - before;
  }

  private static long readBytes() throws IOException {
    return Long.parseLong(
        Files.readAllLines(Path.of("/proc/self/io")).get(0).replace("rchar: ", ""));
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
              Behaviors.<Integer>setup(context -> new Writer(context, id, free::release, tags)),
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
