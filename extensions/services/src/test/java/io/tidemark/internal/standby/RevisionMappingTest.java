package io.tidemark.internal.standby;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RevisionMappingTest {
  private static final long TIME = 1_800_000_000_000L;
  private static final long DAY = 86_400_000;

  private final RevisionMapping backup = after(RevisionMapping.NONE, 0, TIME);

  private static RevisionMapping after(RevisionMapping last, int epochs, long timeMs) {
    List<Integer> one = List.of(1);
    int epoch = last.leaderEpoch() + epochs;
    return last.forNewLeader(
        new PartitionState(
            one,
            one,
            /* elr= */ List.of(),
            /* leader= */ 1,
            epoch,
            /* partitionEpoch= */ 0,
            /* recovering= */ false),
        100,
        timeMs);
  }

  private static RevisionMapping restored(RevisionMapping last, long timeMs) {
    return after(last, PartitionState.EPOCH_LEAP, timeMs);
  }

  private static void assertLeapsOver(RevisionMapping lost, RevisionMapping next) {
    assertThat(next.base()).as(next + " after " + lost).isGreaterThan(lost.base() + 500_000);
  }

  @Test
  void a_new_leader_whose_clock_is_behind_continues_the_previous_leaders_revisions() {
    assertEquals(backup.base(), after(backup, 1, TIME - DAY).base());
  }

  @Test
  void revisions_skip_past_lost_revisions_when_all_nodes_roll_back_to_disk_snapshots() {
    assertLeapsOver(after(backup, 1, TIME + 1_000), after(backup, 1, TIME + 2_000));
  }

  @Test
  void revisions_after_a_restore_exceed_those_of_all_earlier_restores_whichever_backup_is_used() {
    RevisionMapping first = restored(backup, TIME + 1_000);
    RevisionMapping second = restored(after(first, 1, TIME + 1_500), TIME + 2_000);
    RevisionMapping third = restored(backup, TIME + 3_000);

    assertLeapsOver(first, second);
    assertLeapsOver(second, third);
    assertThat(third.base()).as("JavaScript's numbers hold them").isLessThan(1L << 53);
  }

  @ParameterizedTest
  @ValueSource(longs = {TIME - 8 * DAY, 0})
  void revisions_after_a_restore_skip_past_lost_revisions_even_if_the_clock_is_far_behind(
      long timeMs) {
    assertLeapsOver(after(backup, 1, TIME + DAY), restored(backup, timeMs));
  }
}
