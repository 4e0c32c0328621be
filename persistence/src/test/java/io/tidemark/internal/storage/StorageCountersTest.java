package io.tidemark.internal.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.ActorRef;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.StorageException;
import io.tidemark.common.StorageMetrics;
import io.tidemark.internal.metrics.LatencyHistogram;
import io.tidemark.internal.storage.metrics.StorageCounters;
import io.tidemark.internal.storage.segment.EntryFormat;
import io.tidemark.jvm.Seeds;
import io.tidemark.storage.StorageStatistics;
import io.tidemark.storage.TidemarkStorage;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StorageCountersTest {
  @TempDir Path directory;

  /** Named in the configuration. */
  public static final class Listener implements StorageMetrics {
    static volatile Listener latest;

    public Listener() {
      latest = this;
    }
  }

  @Test
  void commits_from_concurrent_threads_are_all_counted() {
    StorageCounters counters = new StorageCounters(StorageMetrics.NONE);
    List<CompletableFuture<Void>> writers = new ArrayList<>();
    for (int writer = 0; writer < 4; writer++) {
      writers.add(
          CompletableFuture.runAsync(
              () -> {
                for (int i = 0; i < 10_000; i++) {
                  counters.committed(
                      /* entries= */ 3, /* bytes= */ 100, /* flushNanos= */ 1_000_000);
                }
              }));
    }
    writers.forEach(CompletableFuture::join);

    StorageCounters.Snapshot seen = counters.snapshot();

    assertEquals(40_000, seen.commits());
    assertEquals(120_000, seen.entries());
    assertEquals(4_000_000, seen.bytes());
    assertEquals(3.0, seen.entriesPerCommit());
    assertEquals(40_000, seen.flush().count());
    assertEquals(40_000 * 1_000_000L, seen.flush().sumNanos());
    assertEquals(1_000_000, seen.flush().percentileNanos(50));
  }

  @Test
  void an_unflushed_commit_has_no_flush_latency() {
    StorageCounters counters = new StorageCounters(StorageMetrics.NONE);

    counters.committed(/* entries= */ 1, /* bytes= */ 100, /* flushNanos= */ 0);

    assertEquals(1, counters.snapshot().commits());
    assertEquals(0, counters.snapshot().flush().count());
    assertEquals(0, counters.snapshot().flush().percentileNanos(99));
    assertEquals(0, counters.snapshot().flush().sumNanos());
  }

  @Test
  void a_latency_percentile_exceeds_the_exact_value_by_at_most_an_eighth() {
    long seed = Seeds.ofThisRun();
    System.out.println("StorageCountersTest seed " + seed);
    Random random = new Random(seed);
    StorageCounters counters = new StorageCounters(StorageMetrics.NONE);
    long[] latencies = new long[5_000];
    for (int i = 0; i < latencies.length; i++) {
      latencies[i] = 1 + (random.nextLong() >>> (1 + random.nextInt(62)));
      counters.committed(/* entries= */ 1, /* bytes= */ 1, latencies[i]);
    }
    Arrays.sort(latencies);

    LatencyHistogram seen = counters.snapshot().flush();

    for (double percentile : new double[] {0.02, 1, 50, 90, 99, 99.9, 100}) {
      long exact = latencies[(int) Math.ceil(latencies.length * percentile / 100) - 1];
      long found = seen.percentileNanos(percentile);
      String context = "seed " + seed + " percentile " + percentile + ": " + found + " of " + exact;
      assertThat(found).as(context).isGreaterThanOrEqualTo(exact);
      assertThat(found - exact).as(context).isLessThanOrEqualTo(exact / 8);
    }
    assertEquals(latencies[latencies.length - 1], seen.maxNanos());
    assertThrows(IllegalArgumentException.class, () -> seen.percentileNanos(0));
    assertThrows(IllegalArgumentException.class, () -> seen.percentileNanos(Double.NaN));
  }

  @Test
  void recoveries_and_segments_are_counted_and_forwarded_to_the_metrics_listener() {
    List<String> reported = new ArrayList<>();
    StorageCounters counters =
        new StorageCounters(
            new StorageMetrics() {
              @Override
              public void committed(int entries, long bytes, long flushNanos) {
                reported.add(entries + " entries " + bytes + " bytes " + flushNanos + " ns");
              }

              @Override
              public void recovered(String persistenceId, long nanos, long bytesScanned) {
                reported.add(persistenceId + " " + nanos + " ns " + bytesScanned + " bytes");
              }

              @Override
              public void segments(int delta) {
                reported.add("segments " + delta);
              }
            });

    counters.recovered("a", 5, 1_000);
    counters.segments(3);
    counters.segments(-1);
    counters.committed(/* entries= */ 1, /* bytes= */ 2, /* flushNanos= */ 3);

    assertEquals(
        List.of("a 5 ns 1000 bytes", "segments 3", "segments -1", "1 entries 2 bytes 3 ns"),
        reported);
    StorageCounters.Snapshot seen = counters.snapshot();
    assertEquals(1, seen.recoveries());
    assertEquals(5, seen.recoveryNanos());
    assertEquals(1_000, seen.recoveryBytes());
    assertEquals(2, seen.segments());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_failing_listener_fails_no_write_and_is_not_called_again(boolean lacksItsLibrary) {
    int[] calls = {0};
    StorageCounters counters =
        new StorageCounters(
            new StorageMetrics() {
              @Override
              public void committed(int entries, long bytes, long flushNanos) {
                calls[0]++;
                if (lacksItsLibrary) {
                  throw new NoClassDefFoundError("some/Library");
                }
                throw new IllegalStateException("out of order");
              }
            });

    counters.committed(/* entries= */ 1, /* bytes= */ 1, /* flushNanos= */ 1);
    counters.committed(/* entries= */ 1, /* bytes= */ 1, /* flushNanos= */ 1);

    assertEquals(1, calls[0]);
    assertEquals(2, counters.snapshot().commits());
  }

  @Test
  void the_configured_metrics_listener_is_instantiated_and_an_invalid_class_is_rejected() {
    ActorTestKit kit = ActorTestKit.create(config(Listener.class.getName()));
    Listener before = Listener.latest;
    LocalStorage.get(kit.system());
    assertThat(Listener.latest).isNotSameAs(before);
    kit.shutdownTestKit();

    for (String wrong : List.of("no.such.Class", "java.lang.String")) {
      ActorTestKit misconfigured = ActorTestKit.create(config(wrong));
      StorageException e =
          assertThrows(StorageException.class, () -> LocalStorage.get(misconfigured.system()));
      assertTrue(
          e.getMessage().startsWith("Cannot create tidemark.storage.metrics \"" + wrong),
          e::toString);
      misconfigured.shutdownTestKit();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"each-commit", "os"})
  void journal_commits_and_recoveries_are_counted(String policy) {
    ActorTestKit kit = ActorTestKit.create(config(""));
    TestProbe<Long> probe = kit.createTestProbe();
    ActorRef<Counter.Command> counter =
        kit.spawn(Counter.create("a", "tidemark.journal." + policy));
    for (int i = 0; i < 20; i++) {
      counter.tell(new Counter.Add("text", probe.ref()));
      probe.receiveMessage();
    }

    StorageStatistics seen = TidemarkStorage.get(kit.system()).metrics();

    assertEquals(20, seen.entries());
    assertThat(seen.commits()).as(seen::toString).isGreaterThan(0).isLessThanOrEqualTo(20);
    assertThat(seen.bytes())
        .as(seen::toString)
        .isGreaterThanOrEqualTo(20 * EntryFormat.HEADER_SIZE);
    assertEquals(1, seen.recoveries());
    assertEquals(1, seen.segments());
    assertEquals(policy.equals("os") ? 0 : seen.commits(), seen.flushes());
    kit.shutdownTestKit();
  }

  private Config config(String listener) {
    return ConfigFactory.parseString("tidemark.storage.metrics = \"" + listener + "\"")
        .withFallback(TestConfig.withJournal("each-commit", directory));
  }
}
