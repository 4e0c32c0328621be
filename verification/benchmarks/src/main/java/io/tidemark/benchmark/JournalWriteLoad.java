package io.tidemark.benchmark;

import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorSystem;
import akka.actor.typed.Behavior;
import akka.actor.typed.Props;
import akka.actor.typed.SpawnProtocol;
import akka.actor.typed.javadsl.AskPattern;
import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Measures the write throughput, latency and CPU time of one Akka Persistence journal plugin. It
 * starts a new actor system in which a given number of persistent actors write events as fast as
 * they can.
 */
public final class JournalWriteLoad {
  /**
   * The results of one measurement.
   *
   * @param cpuMicros the CPU time per event, which other processes disturb less than the throughput
   * @param latencies nanoseconds from each command until its event was persisted
   */
  record Result(double eventsPerSecond, double cpuMicros, Histogram latencies) {}

  private JournalWriteLoad() {}

  static Result run(
      JournalUnderTest contestant,
      Path parent,
      int entities,
      int bytes,
      Duration warmUp,
      Duration time)
      throws Exception {
    Path directory = Files.createTempDirectory(parent, "journal-");
    ActorSystem<SpawnProtocol.Command> system =
        ActorSystem.create(SpawnProtocol.create(), "benchmark", contestant.config(directory));
    try {
      LongAdder count = new LongAdder();
      ConcurrentHistogram latencies = new ConcurrentHistogram(TimeUnit.MINUTES.toNanos(1), 3);
      CountDownLatch ready = new CountDownLatch(entities);
      List<ActorRef<PersistingActor.Command>> writers = new ArrayList<>();
      byte[] event = event(bytes);
      for (int i = 0; i < entities; i++) {
        writers.add(
            spawn(
                system,
                PersistingActor.create(
                    "writer-" + i,
                    event,
                    nanos -> {
                      count.increment();
                      latencies.recordValue(Math.min(nanos, latencies.getHighestTrackableValue()));
                    },
                    ready::countDown),
                "writer-" + i));
      }
      await(ready);
      writers.forEach(it -> it.tell(PersistingActor.Command.WRITE));
      TimeUnit.NANOSECONDS.sleep(warmUp.toNanos());
      latencies.reset();
      long began = System.nanoTime();
      long before = count.sum();
      long cpuBefore = cpuNanos();
      TimeUnit.NANOSECONDS.sleep(time.toNanos());
      long events = count.sum() - before;
      double rate = events * 1e9 / (System.nanoTime() - began);
      return new Result(rate, (cpuNanos() - cpuBefore) / 1e3 / events, latencies.copy());
    } finally {
      system.terminate();
      system.getWhenTerminated().toCompletableFuture().get(1, TimeUnit.MINUTES);
      delete(directory);
    }
  }

  private static long cpuNanos() {
    return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getProcessCpuTime();
  }

  /** Not compressible, and always the same. */
  static byte[] event(int bytes) {
    byte[] event = new byte[bytes];
    new Random(bytes).nextBytes(event);
    return event;
  }

  static <T> ActorRef<T> spawn(
      ActorSystem<SpawnProtocol.Command> system, Behavior<T> behavior, String name)
      throws Exception {
    return AskPattern.<SpawnProtocol.Command, ActorRef<T>>ask(
            system,
            replyTo -> new SpawnProtocol.Spawn<>(behavior, name, Props.empty(), replyTo),
            Duration.ofMinutes(1),
            system.scheduler())
        .toCompletableFuture()
        .get(1, TimeUnit.MINUTES);
  }

  static void await(CountDownLatch latch) throws InterruptedException {
    if (!latch.await(5, TimeUnit.MINUTES)) {
      throw new IllegalStateException("the actors have not recovered within 5 minutes");
    }
  }

  /** Deletes a directory recursively. */
  public static void delete(Path directory) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      for (Path path : (Iterable<Path>) all.sorted(Comparator.reverseOrder())::iterator) {
        Files.delete(path);
      }
    }
  }
}
