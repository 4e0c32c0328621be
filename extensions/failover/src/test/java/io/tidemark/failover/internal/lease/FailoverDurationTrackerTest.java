package io.tidemark.failover.internal.lease;

import static io.tidemark.failover.internal.lease.LeaseFixtures.expired;
import static io.tidemark.failover.internal.lease.LeaseFixtures.registeredBroker;
import static io.tidemark.failover.internal.lease.LeaseFixtures.reportedDead;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.failover.internal.lease.FailoverDurationTracker.CompletedFailover;
import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class FailoverDurationTrackerTest {
  private static final RegisteredBroker ALIVE = broker(22);
  private static final RegisteredBroker DEAD =
      reportedDead(ALIVE).asExpiredWhileFenced().asRevoked();
  private static final RegisteredBroker SILENT = expired(ALIVE).asRevoked();

  private final FailoverDurationTracker times = new FailoverDurationTracker(2_000);

  FailoverDurationTrackerTest() {
    times.applyMetadata(List.of(ALIVE), 1, 0);
  }

  private static RegisteredBroker broker(long uid) {
    UUID id = new UUID(9, uid);
    return registeredBroker(2, /* epoch= */ 1, id, id);
  }

  @Test
  void entity_downtime_lasts_from_the_report_of_a_crash_to_member_removal() {
    times.applyMetadata(List.of(reportedDead(ALIVE)), 3, 100);
    times.applyMetadata(List.of(DEAD), 3, 1_900);
    assertEquals(List.of(), times.drainCompleted());

    times.recordRemoval(22, 2_400);

    assertEquals(List.of(new CompletedFailover(DEAD, 3, 2_300)), times.drainCompleted());
    assertEquals(List.of(), times.drainCompleted());
  }

  @Test
  void
      downtime_includes_the_session_timeout_of_a_silent_node_even_if_the_metadata_arrives_after_its_removal() {
    times.recordRemoval(22, 5_000);
    times.applyMetadata(List.of(SILENT), 1, 5_010);

    assertEquals(List.of(new CompletedFailover(SILENT, 1, 1_990)), times.drainCompleted());
  }

  @Test
  void downtime_includes_the_controller_election_if_the_failed_node_was_the_active_controller() {
    times.recordLeaseRenewal(2, 1_000);
    times.recordLeaseRenewal(3, 2_200);
    times.applyMetadata(List.of(SILENT), 3, 4_200);
    times.recordRemoval(22, 4_400);

    assertEquals(List.of(new CompletedFailover(SILENT, 3, 3_400)), times.drainCompleted());
  }

  @Test
  void downtime_includes_the_wait_between_the_expiry_of_a_session_and_the_revocation() {
    times.applyMetadata(List.of(expired(ALIVE)), 1, 5_000);
    times.applyMetadata(List.of(SILENT), 1, 11_000);
    times.recordRemoval(22, 11_200);

    assertEquals(List.of(new CompletedFailover(SILENT, 1, 8_200)), times.drainCompleted());
  }

  @Test
  void downtime_is_measured_for_a_node_that_restarts_before_it_is_fenced() {
    times.applyMetadata(List.of(broker(23)), 1, 100);
    times.recordRemoval(22, 300);

    assertEquals(List.of(new CompletedFailover(ALIVE, 1, 200)), times.drainCompleted());
  }

  @Test
  void a_false_report_of_a_crash_does_not_count_towards_a_later_failure() {
    times.applyMetadata(List.of(reportedDead(ALIVE)), 1, 100);
    times.applyMetadata(List.of(ALIVE), 1, 300);
    times.applyMetadata(List.of(SILENT), 1, 60_000);
    times.recordRemoval(22, 60_100);

    assertEquals(List.of(new CompletedFailover(SILENT, 1, 2_100)), times.drainCompleted());
  }
}
