package io.tidemark.interleavings;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.client.internal.ClientShutdownRaces;
import io.tidemark.client.internal.consumer.FetchMemoryLimiterRaces;
import io.tidemark.client.internal.producer.ProducerMemoryLimiterRaces;
import io.tidemark.client.internal.producer.SendQueueRaces;
import io.tidemark.client.internal.session.SubmissionQueueRaces;
import io.tidemark.failover.internal.EntityLeaseGateRaces;
import io.tidemark.internal.channel.socket.SocketWriteQueueRaces;
import io.tidemark.internal.coordinator.actor.StandbyInboxRaces;
import io.tidemark.internal.dispatch.PerEntitySequencerRaces;
import io.tidemark.jvm.JavaCommand;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jetbrains.lincheck.Lincheck;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Lets Lincheck explore the thread interleavings of the classes that threads share without a lock.
 * Their races have windows of a few instructions, which a stress test almost never hits.
 *
 * <p>The scenarios run in a JVM of their own, because Lincheck rewrites loaded classes, including
 * the JDK's. The search is deterministic, so it needs no seed.
 */
@Tag("long")
class InterleavingsTest {
  private static final int INTERLEAVINGS = Integer.getInteger("tidemark.interleavings", 100);

  @Test
  void lincheck_finds_no_thread_interleaving_that_loses_a_result_or_a_wakeup(
      @TempDir Path directory) throws Exception {
    Path output = directory.resolve("output");
    // With one processor, the waiting threads of Lincheck do not spin, which is slow on a busy
    // host.
    List<String> options =
        List.of("-XX:ActiveProcessorCount=1", "-Dtidemark.interleavings=" + INTERLEAVINGS);
    Process search =
        JavaCommand.of(options, InterleavingsTest.class).redirectOutput(output.toFile()).start();
    try {
      boolean hasPassed = search.waitFor(15, TimeUnit.MINUTES) && search.exitValue() == 0;
      String log = new String(Files.readAllBytes(output), StandardCharsets.UTF_8);
      System.out.println(log);
      assertTrue(hasPassed, log);
      assertFalse(log.contains("Unable to transform"), "Lincheck has left out a class: " + log);
    } finally {
      search.destroyForcibly().waitFor();
    }
  }

  public static void main(String[] arguments) {
    List<Runnable> scenarios =
        Stream.of(
                ClientShutdownRaces.scenarios(),
                EntityLeaseGateRaces.scenarios(),
                FetchMemoryLimiterRaces.scenarios(),
                PerEntitySequencerRaces.scenarios(),
                ProducerMemoryLimiterRaces.scenarios(),
                SendQueueRaces.scenarios(),
                SocketWriteQueueRaces.scenarios(),
                StandbyInboxRaces.scenarios(),
                SubmissionQueueRaces.scenarios())
            .flatMap(List::stream)
            .toList();
    int failures = 0;
    for (Runnable scenario : scenarios) {
      long start = System.nanoTime();
      String result = "passed";
      try {
        Lincheck.runConcurrentTest(INTERLEAVINGS, scenario);
      } catch (AssertionError | RuntimeException e) {
        e.printStackTrace(System.out);
        result = "FAILED";
        failures++;
      }
      System.out.printf(
          "A scenario of %s %s in %s ms%n",
          scenario.getClass().getNestHost().getSimpleName(),
          result,
          TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start));
    }
    System.exit(failures == 0 ? 0 : 1);
  }
}
