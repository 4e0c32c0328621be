package io.tidemark.internal.standby;

import static java.util.concurrent.TimeUnit.SECONDS;
import static io.tidemark.internal.time.Deadlines.NEVER;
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
  private static final long LOADED_NANOS = SECONDS.toNanos(3);

  /**
   * What the node must do to bring its standbys in line with the metadata.
   *
   * @param stopped the standbys to stop
   * @param told the standbys to which {@link StandbySet#image} must be sent, after starting any that are not running
   */
  public record Changes(List<PartitionId> stopped, List<PartitionId> told) {}

  private final int self;
  private final UUID incarnation;
  private final Set<String> topics = new LinkedHashSet<>();

  /** The running standbys, each with the last metadata that it got. */
  private final Map<PartitionId, MetadataImage> running = new LinkedHashMap<>();

  private final Map<PartitionId, Long> loadedUntil = new HashMap<>();
  private final Set<PartitionId> calling = new LinkedHashSet<>();
  private MetadataImage image = MetadataImage.EMPTY;

  public StandbySet(int self, UUID incarnation) {
    this.self = self;
    this.incarnation = incarnation;
  }

  /** Notes that the application has started the state machine type or journal that this topic stores, and returns the standbys to start. */
  public Changes host(String topic) {
    topics.add(topic);
    return imageChanged(image);
  }

  /** Applies new cluster metadata, and returns which standbys to stop, start or update. Outdated metadata is ignored. */
  public Changes imageChanged(MetadataImage newer) {
    MetadataImage before = image;
    if (newer.nextOffset() >= image.nextOffset()) { image = newer; }
    boolean hasNewRoutes = !running.isEmpty() && !routesIn(before).equals(routesIn(image));
    List<PartitionId> stopped =
        running.keySet().stream().filter(partitionId -> !isHere(partitionId)).toList();
    stopped.forEach(running::remove);
    stopped.forEach(loadedUntil::remove);
    stopped.forEach(calling::remove);
    List<PartitionId> told =
        topics.stream()
            .flatMap(this::runnablePartitions)
            .filter(
                partitionId ->
                    isHere(partitionId)
                        && (hasNews(partitionId) || (hasNewRoutes && sendsMessages(partitionId))))
            .toList();
    told.forEach(partitionId -> running.put(partitionId, image));
    return new Changes(stopped, told);
  }

  /**
   * Returns the partitions of a topic for which a standby may run. A state machine type starts only
   * once the metadata lists this process as its host. The controller could otherwise remove the
   * type as unused while it accepts messages, whose senders would never get an outcome.
   */
  private Stream<PartitionId> runnablePartitions(String topic) {
    boolean mayStart =
        !TopicName.isOfMachines(topic)
            || image.hostsOf(topic).stream()
                .anyMatch(host -> host.brokerId() == self && host.isProcessOf(incarnation));
    return image.partitionsOf(topic).stream().filter(id -> mayStart || running.containsKey(id));
  }

  /** Returns the leader epoch of each partition to which state machines can send messages. */
  private static Map<PartitionId, Integer> routesIn(MetadataImage image) {
    Map<PartitionId, Integer> epochs = new HashMap<>();
    for (String topic : image.hostings().keySet()) {
      if (TopicName.isOfMachines(topic)) {
        image
            .partitionsOf(topic)
            .forEach(
                partitionId -> epochs.put(partitionId, image.requirePartition(partitionId).leaderEpoch()));
      }
    }
    return epochs;
  }

  /** Returns whether this node leads the partition and it stores state machines. Its standby then sends their messages, and must know the leaders of other partitions. */
  private boolean sendsMessages(PartitionId id) {
    return image.requirePartition(id).leader() == self
        && TopicName.isOfMachines(image.requireTopic(id.topicId()).name());
  }

  private boolean isHere(PartitionId partition) {
    PartitionState state = image.partition(partition);
    return state != null && state.replicas().contains(self);
  }

  /** Returns whether metadata that concerns this standby has changed since it was last sent any. */
  private boolean hasNews(PartitionId id) {
    MetadataImage told = running.getOrDefault(id, MetadataImage.EMPTY);
    String topic = image.requireTopic(id.topicId()).name();
    return !image.requirePartition(id).equals(told.partition(id))
        || !image.brokers().equals(told.brokers())
        || image.backups().pausesSideEffects() != told.backups().pausesSideEffects()
        || !image.hosting(topic).equals(told.hosting(topic))
        || !image.requireTopic(id.topicId()).equals(told.topicsById().get(id.topicId()));
  }

  /**
   * Records a standby's status. A follower's report expires, so that a follower whose handler
   * blocks is no longer preferred as a leader. A leader's report does not expire, because the
   * blocking command would be retried on the next leader and block that too.
   */
  public void reported(StandbyStatus status, long now) {
    if (status.calling() && running.containsKey(status.partition())) {
      calling.add(status.partition());
    } else {
      calling.remove(status.partition());
    }
    if (status.loaded() && running.containsKey(status.partition())) {
      loadedUntil.put(status.partition(), status.leads() ? NEVER : now + LOADED_NANOS);
    } else {
      loadedUntil.remove(status.partition());
    }
  }

  /** Returns the partitions whose standbys could lead at once. */
  public List<PartitionId> loaded(long now) {
    return running.keySet().stream()
        .filter(partitionId -> loadedUntil.getOrDefault(partitionId, now) > now)
        .toList();
  }

  /** Returns the partitions whose standbys may be running external calls. */
  public List<PartitionId> calling() {
    return List.copyOf(calling);
  }

  /** Returns the newest metadata. */
  public MetadataImage image() {
    return image;
  }
}
