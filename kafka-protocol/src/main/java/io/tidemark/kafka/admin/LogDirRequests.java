package io.tidemark.kafka.admin;

import io.tidemark.broker.BrokerApi;
import io.tidemark.kafka.common.Steps;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.PartitionId;
import io.tidemark.security.Caller;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;

/** The sizes of this broker's replicas. A broker has one directory. */
public record LogDirRequests(int brokerId, BrokerApi broker, String directory) {
  public CompletableFuture<AbstractResponse> answer(DescribeLogDirsRequest request, Caller caller) {
    MetadataImage image = broker.image();
    Map<String, DescribeLogDirsTopic> topics = new TreeMap<>();
    Steps steps = new Steps();
    for (PartitionId id : image.partitionsOn(brokerId)) {
      String name = image.topicsById().get(id.topicId()).name();
      if (isAsked(request, name, id.partition())) {
        var topic = topics.computeIfAbsent(name, it -> new DescribeLogDirsTopic().setName(it));
        steps.add(
            () -> sizeOf(id, caller),
            size ->
                topic
                    .partitions()
                    .add(
                        new DescribeLogDirsPartition()
                            .setPartitionIndex(id.partition())
                            .setPartitionSize(size)));
      }
    }
    var result =
        new DescribeLogDirsResult().setLogDir(directory).setTopics(List.copyOf(topics.values()));
    return steps.then(
        () ->
            new DescribeLogDirsResponse(
                new DescribeLogDirsResponseData().setResults(List.of(result))));
  }

  private static boolean isAsked(DescribeLogDirsRequest request, String topic, int partition) {
    if (request.isAllTopicPartitions()) {
      return true;
    }
    var asked = request.data().topics().find(topic);
    return asked != null && asked.partitions().contains(partition);
  }

  private CompletableFuture<Long> sizeOf(PartitionId id, Caller caller) {
    CompletableFuture<Long> size = new CompletableFuture<>();
    broker.replicaBytes(caller, id, size::complete);
    return size;
  }
}
