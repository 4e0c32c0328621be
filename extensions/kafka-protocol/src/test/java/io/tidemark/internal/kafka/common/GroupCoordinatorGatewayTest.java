package io.tidemark.internal.kafka.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.group.ClassicMembership;
import io.tidemark.internal.protocol.group.ConsumerMembership;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.protocol.metadata.RestoreOrigin;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class GroupCoordinatorGatewayTest {
  private static final List<GroupRequest> JOINS =
      List.of(
          new GroupRequest.JoinGroup(
              "billing",
              true,
              "consumer",
              new ClassicMembership("member", "client", "host", 10_000, 10_000, List.of())),
          new GroupRequest.ConsumerHeartbeat(
              "billing",
              new ConsumerMembership(
                  "member", "", "client", "host", 10_000, null, List.of("orders"), null),
              0,
              List.of(),
              10_000));

  private final List<Object> forwarded = new ArrayList<>();

  private GroupCoordinatorGateway gatewayOfRestoredCluster(boolean isPaused) {
    var origin = RestoreOrigin.NONE.withOrder(RestoreOrder.NONE, isPaused);
    MetadataImage image = MetadataImage.EMPTY.apply(0, new MetadataRecord.OriginChanged(origin));
    return new GroupCoordinatorGateway(
        (BrokerApi)
            Proxy.newProxyInstance(
                BrokerApi.class.getClassLoader(),
                new Class<?>[] {BrokerApi.class},
                (_, method, arguments) ->
                    method.getName().equals("image") ? image : forwarded.add(arguments[1])));
  }

  @Test
  void consumers_are_told_to_retry_until_the_restore_is_finished_but_offsets_can_be_read() {
    GroupCoordinatorGateway gateway = gatewayOfRestoredCluster(/* isPaused= */ true);
    var offsets = new GroupRequest.FetchOffsets("billing");

    for (GroupRequest join : JOINS) {
      assertThat(gateway.send(null, join).resultNow().error())
          .isEqualTo(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS);
    }
    gateway.send(null, offsets, _ -> {});

    assertThat(forwarded).containsExactly(offsets);
  }

  @Test
  void consumers_join_once_the_restore_is_finished() {
    GroupCoordinatorGateway gateway = gatewayOfRestoredCluster(/* isPaused= */ false);

    JOINS.forEach(join -> gateway.send(null, join, _ -> {}));

    assertThat(forwarded).isEqualTo(JOINS);
  }
}
