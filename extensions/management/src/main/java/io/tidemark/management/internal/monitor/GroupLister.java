package io.tidemark.management.internal.monitor;

import io.tidemark.cluster.internal.node.Node;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.group.GroupResponse;
import io.tidemark.internal.protocol.group.GroupResponse.GroupsListed;
import io.tidemark.internal.protocol.group.GroupResponse.ListedGroup;
import io.tidemark.internal.security.Caller;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Lists the consumer groups that this node coordinates, for its report. This class is thread-safe.
 *
 * <p>A coordinator responds only once its log is committed, and must not delay the report. Its
 * previous response therefore stands in for a few seconds. After that, its partition is left out,
 * so that old offsets are not shown as current.
 */
final class GroupLister {
  private static final long WAIT_MS = 500;
  private static final long MAX_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final Node node;
  private final Map<Integer, List<ListedGroup>> lastResponses = new ConcurrentHashMap<>();

  /** When each coordinator was first asked after its last response. */
  private final Map<Integer, Long> silentSinceNanos = new ConcurrentHashMap<>();

  GroupLister(Node node) {
    this.node = node;
  }

  /** Returns the groups of each partition of the groups topic whose coordinator responds. */
  CompletionStage<Map<Integer, List<ListedGroup>>> list() {
    MetadataImage image = node.broker().image();
    List<Integer> ledPartitions =
        image.partitionsOf(TopicName.GROUPS).stream()
            .filter(it -> image.requirePartition(it).leader() == node.brokerId())
            .map(PartitionId::partition)
            .toList();
    lastResponses.keySet().retainAll(ledPartitions);
    silentSinceNanos.keySet().retainAll(ledPartitions);
    ledPartitions.forEach(it -> silentSinceNanos.putIfAbsent(it, System.nanoTime()));
    return CompletableFuture.allOf(
            ledPartitions.stream()
                .map(it -> listRemainingGroups(it, new ArrayList<>()))
                .toArray(CompletableFuture<?>[]::new))
        .completeOnTimeout(null, WAIT_MS, TimeUnit.MILLISECONDS)
        .thenApply(done -> recentResponses());
  }

  private Map<Integer, List<ListedGroup>> recentResponses() {
    long nowNanos = System.nanoTime();
    Map<Integer, List<ListedGroup>> recent = new TreeMap<>(lastResponses);
    recent
        .keySet()
        .removeIf(it -> nowNanos - silentSinceNanos.getOrDefault(it, nowNanos) > MAX_SILENCE_NANOS);
    return recent;
  }

  /**
   * Reads the remaining pages of one coordinator partition's groups into {@code groups}, and caches
   * the list once it is complete.
   */
  private CompletableFuture<Void> listRemainingGroups(int partition, List<ListedGroup> groups) {
    String lastGroupId = groups.isEmpty() ? "" : groups.get(groups.size() - 1).id();
    CompletableFuture<GroupResponse> pendingResponse = new CompletableFuture<>();
    node.broker()
        .sendToGroupCoordinator(
            Caller.APPLICATION,
            new GroupRequest.ListGroups(partition, lastGroupId),
            pendingResponse::complete);
    return pendingResponse.thenCompose(
        response -> {
          if (response instanceof GroupsListed page) {
            groups.addAll(page.groups());
            if (page.more()) {
              return listRemainingGroups(partition, groups);
            }
            lastResponses.put(partition, groups);
            silentSinceNanos.remove(partition);
          }
          return CompletableFuture.completedFuture(null);
        });
  }
}
