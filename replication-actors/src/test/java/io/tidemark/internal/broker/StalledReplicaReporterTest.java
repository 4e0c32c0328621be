package io.tidemark.internal.broker;

import static io.tidemark.internal.metadata.PartitionStateBuilder.partitionOn;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.partition.model.WaitingReplica;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.metadata.MetadataRecord.PartitionChanged;
import io.tidemark.internal.protocol.metadata.MetadataRecord.TopicCreated;
import io.tidemark.internal.replication.ReplicaWait;
import io.tidemark.internal.replication.ReplicaWait.Stage;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.IntConsumer;
import org.junit.jupiter.api.Test;

/** Tests when, how often and in which words a broker warns of replicas that make no progress. */
class StalledReplicaReporterTest {
  private static final UUID TOPIC = new UUID(3, 3);

  private final StalledReplicaReporter reporter = new StalledReplicaReporter(/* self= */ 2);
  private final Map<PartitionId, WaitingReplica> waiting = new LinkedHashMap<>();
  private MetadataImage image =
      MetadataImage.EMPTY.apply(0, new TopicCreated("orders", TOPIC, Map.of()));

  private void waits(int index, ReplicaWait wait, long endOffset) {
    PartitionId partition = new PartitionId(TOPIC, index);
    if (image.partition(partition) == null) {
      var change = new PartitionChanged(partition, partitionOn(1, 2).leader(1).build());
      image = image.apply(image.nextOffset(), change);
    }
    waiting.put(partition, new WaitingReplica(wait, endOffset));
  }

  /** Runs the action and any due check each second, and returns the warnings by their times. */
  private Map<Integer, String> warningsWithin(int seconds, IntConsumer eachSecond) {
    Map<Integer, String> warnings = new TreeMap<>();
    for (int second = 0; second <= seconds; second++) {
      int time = second;
      eachSecond.accept(time);
      if (reporter.isCheckDue(SECONDS.toNanos(time))) {
        reporter
            .check(waiting, image, SECONDS.toNanos(time))
            .ifPresent(it -> warnings.put(time, it));
      }
    }
    return warnings;
  }

  @Test
  void thousands_of_stalled_replicas_cause_one_warning_that_is_repeated_ever_less_often() {
    for (int index = 0; index < 2_000; index++) {
      waits(index, ReplicaWait.of(Stage.LOG_RECOVERY), /* endOffset= */ -1);
    }
    waits(2_000, new ReplicaWait(Stage.LEADER_RESPONSE, ErrorCode.UNKNOWN_LEADER_EPOCH, false), 0);

    Map<Integer, String> warnings = warningsWithin(1_600, second -> {});

    assertThat(warnings.keySet()).containsExactly(30, 90, 210, 450, 930, 1_530);
    assertThat(warnings.get(30))
        .isEqualTo(
            "Replicas on broker 2 have made no progress for at least 30 s, and keep trying."
                + " Waiting for the leader to serve fetches, which fail with UNKNOWN_LEADER_EPOCH:"
                + " partition 2000 of topic 'orders' (led by broker 1)."
                + " Waiting for the recovery of the log from this node's disk:"
                + " partition 0 of topic 'orders' (led by broker 1) and 1999 more.");
  }

  @Test
  void replicas_that_queue_behind_one_that_is_catching_up_cause_no_warning() {
    waits(0, ReplicaWait.of(Stage.THROTTLE), /* endOffset= */ 0);

    assertThat(warningsWithin(600, second -> waits(1, ReplicaWait.of(Stage.DISK_WRITE), second)))
        .isEmpty();
  }

  @Test
  void a_replica_that_is_catching_up_does_not_hide_one_without_a_leader() {
    waits(0, ReplicaWait.of(Stage.LEADER_ELECTION), /* endOffset= */ 0);

    assertThat(
            warningsWithin(30, second -> waits(1, ReplicaWait.of(Stage.THROTTLE), second)).get(30))
        .endsWith("to elect a leader: partition 0 of topic 'orders' (led by broker 1).");
  }

  @Test
  void a_caught_up_follower_that_keeps_copying_outside_the_isr_is_reported() {
    var writing = new ReplicaWait(Stage.DISK_WRITE, ErrorCode.NONE, /* hasCaughtUp= */ true);

    assertThat(warningsWithin(30, second -> waits(0, writing, second)).get(30))
        .contains("the leader to add the caught-up replica to the in-sync replicas");
  }

  @Test
  void a_replica_that_stalls_again_and_again_causes_at_most_one_warning_a_minute() {
    ReplicaWait wait = ReplicaWait.of(Stage.THROTTLE);

    assertThat(warningsWithin(160, second -> waits(0, wait, second / 40)).keySet())
        .containsExactly(30, 110);
  }
}
