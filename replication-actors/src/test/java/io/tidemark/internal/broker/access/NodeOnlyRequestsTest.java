package io.tidemark.internal.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.typesafe.config.ConfigFactory;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.FetchProducersRequest;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.PushHighWatermarkRequest;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.RequestGate;
import io.tidemark.internal.security.SecuritySettings;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The client port and the Kafka port both pass their requests through this gate as a client. */
class NodeOnlyRequestsTest {
  private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);
  private static final int EPOCH = 1;
  private static final Caller CLIENT = new Caller(Caller.Kind.CLIENT, "admin", "10.0.0.1");

  private final RequestGate gate =
      new RequestGate(
          new AclAuthorizer(SecuritySettings.from(ConfigFactory.load()), () -> MetadataImage.EMPTY),
          partition -> "orders");

  static Stream<ReplicaRequest<?>> nodeOnlyRequests() {
    return Stream.of(
        new ConfirmEpochRequest(PARTITION, EPOCH),
        new WakeFollowerRequest(PARTITION, EPOCH),
        new FetchProducersRequest(
            PARTITION, EPOCH, /* logStartOffset= */ 1, /* afterProducerId= */ -1),
        new PushHighWatermarkRequest(PARTITION),
        fetchOfFollower(2),
        fetchOfFollower(-1));
  }

  private static FetchRequest fetchOfFollower(int replicaId) {
    var follower = Fetcher.Follower.caughtUpTo(replicaId, /* brokerEpoch= */ 1, /* offset= */ 0);
    return FetchRequest.of(
        follower, PARTITION, EPOCH, /* offset= */ 0, /* maxWaitMs= */ 0, /* maxBytes= */ 1);
  }

  @ParameterizedTest
  @MethodSource("nodeOnlyRequests")
  void a_client_cannot_send_a_replication_request_even_if_authorization_is_disabled(
      ReplicaRequest<?> request) {
    assertThat(outcomes(CLIENT, request)).containsExactly(ErrorCode.CLUSTER_AUTHORIZATION_FAILED);
    assertThat(outcomes(Caller.node("10.0.0.2"), request)).containsExactly(ErrorCode.NONE);
  }

  private List<ErrorCode> outcomes(Caller caller, ReplicaRequest<?> request) {
    List<ErrorCode> outcomes = new ArrayList<>();
    gate.handleRequest(
        caller,
        request,
        rejection -> outcomes.add(rejection.error()),
        respond -> outcomes.add(ErrorCode.NONE));
    return outcomes;
  }
}
