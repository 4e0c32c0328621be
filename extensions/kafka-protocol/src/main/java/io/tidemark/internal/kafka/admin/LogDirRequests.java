package io.tidemark.internal.kafka.admin;

import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.SequentialRequests;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.security.Caller;
import java.io.File;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;

/**
 * Handles Kafka's DescribeLogDirs request, which reports the size of each replica on this node and
 * the free disk space. The response always has one log directory, because a node has a single
 * storage directory.
 */
public final class LogDirRequests {
  /** The disk's total and usable space in bytes. */
  private record DiskSpace(long totalBytes, long usableBytes) {
    static final DiskSpace UNKNOWN = new DiskSpace(-1, -1);
  }

  private static final long MAX_WAIT_SECONDS = 5;

  private final int brokerId;
  private final BrokerApi broker;
  private final String directory;
  private CompletableFuture<DiskSpace> measurement =
      CompletableFuture.completedFuture(DiskSpace.UNKNOWN);

  public LogDirRequests(int brokerId, BrokerApi broker, String directory) {
    this.brokerId = brokerId;
    this.broker = broker;
    this.directory = directory;
  }

  public CompletableFuture<AbstractResponse> handleDescribeLogDirs(
      DescribeLogDirsRequest request, Caller caller) {
    MetadataImage image = broker.image();
    Map<String, DescribeLogDirsTopic> topics = new TreeMap<>();
    Map<String, Set<Integer>> requestedPartitions = new HashMap<>();
    if (!request.isAllTopicPartitions()) {
      for (var topic : request.data().topics()) {
        requestedPartitions
            .computeIfAbsent(topic.topic(), it -> new HashSet<>())
            .addAll(topic.partitions());
      }
    }
    SequentialRequests steps = new SequentialRequests();
    for (PartitionId id : image.partitionsOn(brokerId)) {
      String name = image.requireTopic(id.topicId()).name();
      if (request.isAllTopicPartitions()
          || requestedPartitions.getOrDefault(name, Set.of()).contains(id.partition())) {
        var topic = topics.computeIfAbsent(name, it -> new DescribeLogDirsTopic().setName(it));
        steps.add(
            () -> fetchReplicaSize(id, caller),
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
    steps.add(
        this::measureDiskSpace,
        it -> result.setTotalBytes(it.totalBytes()).setUsableBytes(it.usableBytes()));
    return steps.runAll(
        () ->
            new DescribeLogDirsResponse(
                new DescribeLogDirsResponseData().setResults(List.of(result))));
  }

  /**
   * Measures the disk on a separate thread, so that a hanging disk cannot block the network thread.
   * Concurrent requests share one measurement.
   */
  private synchronized CompletableFuture<DiskSpace> measureDiskSpace() {
    if (measurement.isDone()) {
      measurement =
          CompletableFuture.supplyAsync(
              () ->
                  new DiskSpace(
                      new File(directory).getTotalSpace(), new File(directory).getUsableSpace()),
              task -> {
                Thread thread = new Thread(task, "tidemark-kafka-disk-space");
                thread.setDaemon(true);
                thread.start();
              });
    }
    return measurement
        .copy()
        .completeOnTimeout(DiskSpace.UNKNOWN, MAX_WAIT_SECONDS, TimeUnit.SECONDS);
  }

  private CompletableFuture<Long> fetchReplicaSize(PartitionId id, Caller caller) {
    CompletableFuture<Long> size = new CompletableFuture<>();
    broker.replicaBytes(caller, id, size::complete);
    return size;
  }
}
