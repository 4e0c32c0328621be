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
import akka.stream.KillSwitch;
import akka.stream.KillSwitches;
import akka.stream.javadsl.Keep;
import akka.stream.javadsl.Sink;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.bench.callers.CpuTime;
import io.tidemark.cluster.Tidemark;
import io.tidemark.entities.JournalQueries;
import io.tidemark.internal.entityjournal.StreamId;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Measures how fast entities persist events of 250 bytes and recover, on whichever journal the
 * configuration names. {@code verification/benchmarks/journals/run} starts it. After warming up, it
 * measures one round for each line of standard input, so that several journals can take turns.
 *
 * <p>The arguments are the journal's name, the seconds for each workload, and the IDs of further
 * processes whose CPU time counts. With 0 seconds, it only runs a node. With the system property
 * {@code bench.follow}, it also measures a query that follows all slices of the replicated journal.
 */
public final class EntityBenchmark {
  private static final int BUSY_ENTITIES = 200;
  private static final int RECOVERING_ENTITIES = 2_000;
  private static final int WARM_COMPILER_PERCENT = 10;
  private static final int MAX_WARM_UP_SECONDS = 300;
  private static final long TIMEOUT_SECONDS = 120;

  /** The entity type whose events the query emits, and the prefix of those entities' IDs. */
  private static final String FOLLOWED = "Followed";

  /** Writes so many events one after the other, and stops. */
  private static final class Writer extends EventSourcedBehavior<Integer, byte[], Long> {
    private final ActorContext<Integer> context;
    private final Runnable done;

    Writer(ActorContext<Integer> context, String id, Runnable done) {
      super(PersistenceId.of(id.startsWith(FOLLOWED) ? FOLLOWED : "Writer", id));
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
  private final List<ProcessHandle> processes = new ArrayList<>(List.of(ProcessHandle.current()));

  /** Where the query that follows all slices continues in its next round. */
  private volatile Offset followedOffset = Offset.noOffset();

  private EntityBenchmark(List<String> others) {
    others.forEach(pid -> processes.add(ProcessHandle.of(Long.parseLong(pid)).orElseThrow()));
  }

  public static void main(String[] args) throws Exception {
    EntityBenchmark it = new EntityBenchmark(List.of(args).subList(2, args.length));
    int seconds = Integer.parseInt(args[1]);
    if (it.system.settings().config().hasPath("tidemark.broker.id")) {
      Tidemark.get(it.system).joinCluster(() -> {});
      Tidemark.get(it.system).whenReady().toCompletableFuture().join();
    }
    if (seconds == 0) {
      return;
    }
    try {
      it.entities(args[0], seconds);
    } finally {
      it.system.terminate();
    }
  }

  private void entities(String journal, int seconds) throws Exception {
    run("short", RECOVERING_ENTITIES, BUSY_ENTITIES, 20);
    List<Callable<CpuTime>> workloads = new ArrayList<>();
    workloads.add(() -> measure("busyEvents", seconds, () -> persistBusily("busy")));
    workloads.add(
        () -> measure("recoveries", seconds, () -> run("short", RECOVERING_ENTITIES, 16, 0)));
    workloads.add(
        () -> measure("loneEvents", seconds, () -> run("lone" + System.nanoTime(), 1, 1, 500)));
    if (Boolean.getBoolean("bench.follow")) {
      workloads.add(() -> measureFollowing(seconds));
    }
    for (Callable<CpuTime> workload : workloads) {
      for (int spent = 0; spent < MAX_WARM_UP_SECONDS; spent += seconds) {
        if (workload.call().compilerPercent() < WARM_COMPILER_PERCENT) {
          break;
        }
      }
    }
    figures.put("journal", journal);
    printFigures();
    BufferedReader turns =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    while (turns.readLine() != null) {
      for (Callable<CpuTime> workload : workloads) {
        workload.call();
      }
      printFigures();
    }
  }

  private long persistBusily(String name) throws InterruptedException {
    return run(name + System.nanoTime(), BUSY_ENTITIES, BUSY_ENTITIES, 50);
  }

  /** Measures how many events per second are persisted, and emitted by a live query. */
  private CpuTime measureFollowing(int seconds) throws Exception {
    Semaphore emitted = new Semaphore(0);
    KillSwitch query =
        JournalQueries.get(system)
            .eventsBySlices(FOLLOWED, 0, StreamId.SLICES - 1, followedOffset)
            .viaMat(KillSwitches.single(), Keep.right())
            .to(
                Sink.foreach(
                    event -> {
                      followedOffset = event.offset();
                      emitted.release();
                    }))
            .run(system);
    Callable<Long> persistAndFollow =
        () -> {
          long events = persistBusily(FOLLOWED);
          acquire(emitted, (int) events);
          return events;
        };
    try {
      // The query must first pass over what the other workloads have written.
      persistAndFollow.call();
      return measure("followedEvents", seconds, persistAndFollow);
    } finally {
      query.shutdown();
    }
  }

  private void printFigures() throws IOException {
    System.out.println(new ObjectMapper().writeValueAsString(figures));
  }

  /** Repeats a piece of work, which returns its number of operations, until the time has passed. */
  private CpuTime measure(String name, int seconds, Callable<Long> work) throws Exception {
    CpuTime before = CpuTime.of(processes);
    long begunAt = System.nanoTime();
    long count = 0;
    do {
      count += work.call();
    } while (System.nanoTime() - begunAt < TimeUnit.SECONDS.toNanos(seconds));
    figures.put(name + "PerSecond", count * 1_000_000_000 / (System.nanoTime() - begunAt));
    CpuTime used = CpuTime.of(processes).since(before);
    figures.put(name + "CpuMicros", used.totalNanos() / 1_000 / count);
    figures.put(name + "CompilerPercent", used.compilerPercent());
    return used;
  }

  /** Returns the number of written events, or without events that of recovered entities. */
  private long run(String name, int entities, int atOnce, int events) throws InterruptedException {
    Semaphore free = new Semaphore(atOnce);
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
    return (long) entities * Math.max(1, events);
  }

  private static void acquire(Semaphore free, int permits) throws InterruptedException {
    if (!free.tryAcquire(permits, TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException("no entity has finished for " + TIMEOUT_SECONDS + " s");
    }
  }
}
