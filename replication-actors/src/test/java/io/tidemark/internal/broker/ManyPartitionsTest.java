package io.tidemark.internal.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The same story with 1,000 and with 10,000 partitions, compared by counts. */
@Tag("long")
class ManyPartitionsTest {
  private record Counts(long messages, long controllerRequests, long steps) {}

  /**
   * @param bytesOfAChange allocated by all cores while one ISR shrinks and grows again
   */
  private record Story(Counts idleMinute, long bytesOfAChange, Counts kill, Counts restart) {}

  private static Story small;
  private static Story large;

  @BeforeAll
  static void run() {
    small = storyOf(1_000);
    large = storyOf(10_000);
  }

  private static Story storyOf(int partitions) {
    CountedCluster cluster = new CountedCluster(partitions);
    return new Story(
        count(cluster, () -> cluster.advanceNanos(60 * CountedCluster.SECOND)),
        bytesOfAChange(cluster),
        count(cluster, () -> cluster.kill(3)),
        count(cluster, () -> cluster.restart(3)));
  }

  private static Counts count(CountedCluster cluster, Runnable event) {
    Counts before = new Counts(cluster.messages, cluster.controllerRequests, cluster.steps);
    event.run();
    cluster.settle();
    return new Counts(
        cluster.messages - before.messages(),
        cluster.controllerRequests - before.controllerRequests(),
        cluster.steps - before.steps());
  }

  private static long bytesOfAChange(CountedCluster cluster) {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long least = Long.MAX_VALUE;
    for (var partition : cluster.image.partitionsOf("t0").subList(0, 10)) {
      long before = threads.getCurrentThreadAllocatedBytes();
      cluster.shrinkIsr(partition);
      least = Math.min(least, threads.getCurrentThreadAllocatedBytes() - before);
    }
    return least;
  }

  private static void assertGrowsAtMost(double factor, ToLongFunction<Story> count) {
    assertThat((double) count.applyAsLong(large))
        .as(() -> "with 1,000: %s; with 10,000: %s".formatted(small, large))
        .isLessThanOrEqualTo(factor * count.applyAsLong(small));
  }

  @Test
  void messages_and_core_steps_of_a_failover_grow_linearly_with_the_partition_count() {
    assertGrowsAtMost(11, it -> it.kill().messages());
    assertGrowsAtMost(11, it -> it.kill().steps());
  }

  @Test
  void messages_and_core_steps_of_a_restart_grow_linearly_with_the_partition_count() {
    assertGrowsAtMost(11, it -> it.restart().messages());
    assertGrowsAtMost(11, it -> it.restart().steps());
  }

  @Test
  void a_restarted_node_rejoins_10000_isrs_with_fewer_than_2500_controller_requests() {
    assertThat(large.restart().controllerRequests()).as(large::toString).isLessThan(2_500);
  }

  @Test
  void the_allocation_for_one_isr_change_does_not_grow_with_the_partition_count() {
    assertGrowsAtMost(1.5, Story::bytesOfAChange);
  }

  @Test
  void idle_replicas_send_no_messages_and_do_no_work_for_a_minute() {
    assertEquals(
        new Counts(/* messages= */ 0, /* controllerRequests= */ 0, /* steps= */ 0),
        large.idleMinute());
  }
}
