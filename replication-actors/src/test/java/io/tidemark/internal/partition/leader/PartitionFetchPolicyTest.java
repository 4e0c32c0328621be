package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.leader.LeaderFixture.B;
import static io.tidemark.internal.partition.leader.LeaderFixture.BROKER_EPOCH;
import static io.tidemark.internal.partition.leader.LeaderFixture.C;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.partition.model.PartitionView;
import io.tidemark.internal.protocol.replica.Fetcher;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which brokers may fetch as followers, and to which follower a leader redirects a consumer. */
class PartitionFetchPolicyTest {
  private static final int BROKER_ZERO = 0;
  private static final String RACK = "west";

  private final LeaderFixture fixture = new LeaderFixture(BROKER_ZERO, B);

  private int preferredReplica() {
    return fixture.fetchPolicy.preferredReadReplica(
        RACK, /* fetchOffset= */ 0, fixture.leader.followers());
  }

  @Test
  void a_broker_without_an_assigned_replica_cannot_fetch_as_a_follower() {
    var unassigned = Fetcher.Follower.caughtUpTo(C, BROKER_EPOCH, /* offset= */ 0);

    assertEquals(
        ErrorCode.UNKNOWN_LEADER_EPOCH,
        fixture.fetchPolicy.validateFollower(PARTITION, unassigned));
  }

  @Test
  void
      a_consumer_is_redirected_to_the_first_follower_in_its_rack_unless_another_has_more_records() {
    fixture.append(2);
    for (int follower : List.of(BROKER_ZERO, B)) {
      fixture.setPeer(follower, new PartitionView.Peer(BROKER_EPOCH, /* eligible= */ true, RACK));
      fixture.fetch(follower, 1);
    }
    assertEquals(BROKER_ZERO, preferredReplica());

    fixture.fetch(B, 2);

    assertEquals(B, preferredReplica());
  }
}
