package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.leader.LeaderFixture.B;
import static io.tidemark.internal.time.Deadlines.NEVER;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.internal.log.LogEvent;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When a leader wakes an in-sync follower that has stopped fetching. */
class IdleFollowerNotifierTest {
  private static final long DELAY_MS = ReplicaSettings.DEFAULT.requestTimeoutMs();

  private final LeaderFixture fixture = new LeaderFixture(B);
  private final IdleFollowerNotifier notifier =
      new IdleFollowerNotifier(
          fixture.leader, fixture.isr, fixture.writer, ReplicaSettings.DEFAULT);

  @BeforeEach
  void appendARecord() {
    fixture.append(1);
    notifier.handlePersisted(fixture.step());
  }

  @Test
  void a_follower_that_is_up_to_date_gets_no_wake_up() {
    fixture.fetch(B, 1);

    assertTrue(notifier.areAllCaughtUp());
    assertEquals(NEVER, notifier.nextDeadline());
  }

  @Test
  void a_follower_that_lacks_a_record_gets_wake_ups_with_a_doubling_delay() {
    fixture.fetch(B, 0);
    assertFalse(notifier.areAllCaughtUp());

    fixture.advanceMs(DELAY_MS);
    notifier.handleTimePassed(fixture.step());

    assertThat(fixture.drain(ReplicaEffect.Send.class)).hasSize(1);
    assertEquals(fixture.inMs(2 * DELAY_MS), notifier.nextDeadline());
  }

  @Test
  void a_wake_up_is_scheduled_for_a_follower_that_lacks_the_new_log_start_offset() {
    fixture.fetch(B, 1);

    fixture.write(new LogEvent.LogStartAdvanced(1));

    assertEquals(fixture.inMs(DELAY_MS), notifier.nextDeadline());
  }
}
