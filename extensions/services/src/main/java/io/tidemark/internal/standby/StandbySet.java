package io.tidemark.internal.standby;

import static io.tidemark.internal.time.Deadlines.NEVER;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Decides which {@code Standby} instances run on a node. A standby maintains the in-memory state of
 * one replica of a state machine or journal partition. The node runs a standby for each such
 * replica that it has, once the application has started that state machine type or journal on this
 * node.
 *
 * <p>This class passes on only the metadata changes that concern a standby, because the standby's
 * mailbox grows while an application handler blocks. It also tracks which standbys have caught up
 * with their logs, so that the controller can prefer them as leaders.
 */
public final class StandbySet {
  private static final long LOADED_REPORT_TTL_NANOS = SECONDS.toNanos(3);

  /**
   * What the node must do to bring its standbys in line with the metadata.
   *
   * @param toStop the standbys to stop
   * @param toUpdate the standbys to which {@link StandbySet#image} must be sent, after starting any
   *     that are not running
   */
  public record Changes(List<PartitionId> toStop, List<PartitionId> toUpdate) {}

  private final int brokerId;
  private final UUID incarnation;
  private final Set<String> hostedTopics = new LinkedHashSet<>();

  /** The running standbys, each with the last metadata that it got. */
  private final Map<PartitionId, MetadataImage> running = new LinkedHashMap<>();

  private final Map<PartitionId, Long> loadedUntilNanos = new HashMap<>();
  private MetadataImage image = MetadataImage.EMPTY;

  public StandbySet(int brokerId, UUID incarnation) {
    this.brokerId = brokerId;
    this.incarnation = incarnation;
  }

  /**
   * Notes that the application has started the state machine type or journal that this topic
   * stores, and returns the standbys to start.
   */
  public Changes hostTopic(String topic) {
    hostedTopics.add(topic);
    return handleMetadataChange(image);
  }

  /**
   * Applies new cluster metadata, and returns which standbys to stop, start or update. Outdated
   * metadata is ignored.
   */
  public Changes handleMetadataChange(MetadataImage newImage) {
    if (newImage.nextOffset() >= image.nextOffset()) {
      image = newImage;
    }
    List<PartitionId> toStop =
        running.keySet().stream().filter(partitionId -> !hasLocalReplica(partitionId)).toList();
    toStop.forEach(running::remove);
    toStop.forEach(loadedUntilNanos::remove);
    List<PartitionId> toUpdate =
        hostedTopics.stream()
            .flatMap(this::runnablePartitions)
            .filter(partitionId -> hasLocalReplica(partitionId) && hasRelevantChange(partitionId))
            .toList();
    toUpdate.forEach(partitionId -> running.put(partitionId, image));
    return new Changes(toStop, toUpdate);
  }

  /**
   * Returns the partitions of a topic for which a standby may run. A state machine type starts only
   * once the metadata lists this process as its host. The controller could otherwise remove the
   * type as unused while it already accepts commands.
   */
  private Stream<PartitionId> runnablePartitions(String topic) {
    boolean mayStart =
        !TopicName.isStateMachineTopic(topic)
            || image.hostsOf(topic).stream()
                .anyMatch(host -> host.brokerId() == brokerId && host.isProcessOf(incarnation));
    return image.partitionsOf(topic).stream().filter(id -> mayStart || running.containsKey(id));
  }

  private boolean hasLocalReplica(PartitionId partition) {
    PartitionState state = image.partition(partition);
    return state != null && state.replicas().contains(brokerId);
  }

  /** Returns whether metadata that concerns this standby has changed since it was last sent any. */
  private boolean hasRelevantChange(PartitionId id) {
    MetadataImage lastSent = running.getOrDefault(id, MetadataImage.EMPTY);
    String topic = image.requireTopic(id.topicId()).name();
    return !image.requirePartition(id).equals(lastSent.partition(id))
        || !image.brokers().equals(lastSent.brokers())
        || image.backups().pausesSideEffects() != lastSent.backups().pausesSideEffects()
        || !image.hosting(topic).equals(lastSent.hosting(topic))
        || !image.requireTopic(id.topicId()).equals(lastSent.topicsById().get(id.topicId()));
  }

  /**
   * Records a standby's status. A follower's report expires, so that a follower whose handler
   * blocks is no longer preferred as a leader. A leader's report does not expire, because the
   * blocking command would be retried on the next leader and block that too.
   */
  public void recordStatus(StandbyStatus status, long nowNanos) {
    if (status.loaded() && running.containsKey(status.partition())) {
      loadedUntilNanos.put(
          status.partition(), status.leads() ? NEVER : nowNanos + LOADED_REPORT_TTL_NANOS);
    } else {
      loadedUntilNanos.remove(status.partition());
    }
  }

  /** Returns the partitions whose standbys could lead at once. */
  public List<PartitionId> loadedPartitions(long nowNanos) {
    return running.keySet().stream()
        .filter(partitionId -> loadedUntilNanos.getOrDefault(partitionId, nowNanos) > nowNanos)
        .toList();
  }

  /** Returns the newest metadata. */
  public MetadataImage image() {
    return image;
  }
}
