package io.tidemark.internal.kafka.common;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.admin.TopicRequests;
import io.tidemark.internal.kafka.group.GroupAdminRequests;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.security.Caller;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsPartition;
import org.apache.kafka.common.message.DeleteRecordsRequestData.DeleteRecordsTopic;
import org.apache.kafka.common.requests.DeleteGroupsRequest;
import org.apache.kafka.common.requests.DeleteRecordsRequest;
import org.junit.jupiter.api.Test;

/** A Kafka client gives up and disconnects while the first of its two deletions is running. */
class AbandonedDeletionsTest {
  private static final UUID TOPIC = new UUID(1, 1);

  private final List<Object> forwarded = new ArrayList<>();
  private final Caller client = new Caller(Caller.Kind.CLIENT, "ops", "host", forwarded::isEmpty);

  @Test
  void the_records_of_further_partitions_are_not_deleted() {
    var topic = new DeleteRecordsTopic().setName("orders");
    topic.partitions().add(new DeleteRecordsPartition().setPartitionIndex(0).setOffset(-1));
    topic.partitions().add(new DeleteRecordsPartition().setPartitionIndex(1).setOffset(-1));
    var request =
        new DeleteRecordsRequest.Builder(new DeleteRecordsRequestData().setTopics(List.of(topic)))
            .build();
    BrokerApi broker =
        respondingWith(new DeleteRecordsResponse(ErrorCode.NONE, 0, /* currentLeader= */ null));

    assertThat(
            new TopicRequests(broker, /* defaults= */ null, new ConcurrentSteps())
                .handleDeleteRecords(request, client))
        .isCompleted();

    assertThat(forwarded).hasSize(1);
  }

  @Test
  void further_groups_are_not_deleted() {
    var request =
        new DeleteGroupsRequest.Builder(
                new DeleteGroupsRequestData().setGroupsNames(List.of("billing", "mail")))
            .build();
    BrokerApi broker = respondingWith(new GroupResponse.Done(ErrorCode.NONE));

    assertThat(new GroupAdminRequests(1, broker).handleDeleteGroups(request, client)).isCompleted();

    assertThat(forwarded).hasSize(1);
  }

  @SuppressWarnings("unchecked")
  private BrokerApi respondingWith(Object response) {
    var state = new PartitionState(List.of(1), List.of(1), List.of(), 1, 0, 0, false);
    MetadataImage image =
        MetadataImage.EMPTY
            .apply(0, new MetadataRecord.TopicCreated("orders", TOPIC, Map.of()))
            .apply(1, new MetadataRecord.PartitionChanged(new PartitionId(TOPIC, 0), state))
            .apply(2, new MetadataRecord.PartitionChanged(new PartitionId(TOPIC, 1), state));
    return (BrokerApi)
        Proxy.newProxyInstance(
            BrokerApi.class.getClassLoader(),
            new Class<?>[] {BrokerApi.class},
            (_, method, arguments) -> {
              if (method.getName().equals("image")) {
                return image;
              }
              forwarded.add(arguments[1]);
              ((Consumer<Object>) arguments[2]).accept(response);
              return null;
            });
  }
}
