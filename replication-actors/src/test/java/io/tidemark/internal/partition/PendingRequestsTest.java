package io.tidemark.internal.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that pushed responses reach the sender of a follower's last fetch. */
class PendingRequestsTest {
  private static final int FOLLOWER = 2;
  private static final FetchResponse RESPONSE =
      FetchResponse.failed(
          ErrorCode.NOT_LEADER_OR_FOLLOWER, PartitionState.NO_LEADER, /* leaderEpoch= */ 1);

  private final PendingRequests requests = new PendingRequests();

  @Test
  void a_kept_fetch_still_receives_pushes_after_its_own_response() {
    List<FetchResponse> received = new ArrayList<>();
    long token = requests.<FetchResponse>register(received::add);
    requests.keepForPushes(new ReplicaEffect.KeepFetch(FOLLOWER, token));
    requests.respond(token, RESPONSE);

    requests.push(new ReplicaEffect.Push(FOLLOWER, RESPONSE));

    assertThat(received).hasSize(2);
  }

  @Test
  void a_push_to_a_follower_without_a_kept_fetch_fails() {
    assertThatThrownBy(() -> requests.push(new ReplicaEffect.Push(FOLLOWER, RESPONSE)))
        .isInstanceOf(IllegalStateException.class);
  }
}
