package io.tidemark.internal.standby;

import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.metadata.PartitionState;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Decides when a starting node has loaded its states, so that the next node may stop. A standby
 * must reach the end that its log had when it was first seen in sync. Its high watermark would not
 * do, because that is too low for a moment after a start.
 */
public final class InitialLoadTracker {
  /** For the types of the node's last run. The application may start them late, or never again. */
  static final long START_NANOS = 10_000_000_000L;

  /** One unreadable log must not keep all nodes of an application out of service. */
  static final long STALL_NANOS = 300_000_000_000L;

  /**
   * @param since when {@code applied} last grew
   */
  private record Progress(long target, long applied, long since) {}

  private final int self;
  private final ToLongFunction<PartitionId> logEnd;
  private final ToLongFunction<PartitionId> applied;
  private Map<PartitionId, Progress> progress = Map.of();

  /**
   * @param logEnd of this node's replica; −1 while it does not run
   * @param applied by this node's standby; −1 while it does not run
   */
  public InitialLoadTracker(
      int self, ToLongFunction<PartitionId> logEnd, ToLongFunction<PartitionId> applied) {
    this.self = self;
    this.logEnd = logEnd;
    this.applied = applied;
  }

  /**
   * @param hosted the topics whose states this process has started
   */
  public boolean isDone(MetadataImage image, Set<String> hosted, long now) {
    Map<PartitionId, Progress> next = new HashMap<>();
    boolean isDone = true;
    for (PartitionId id : image.partitionsOn(self)) {
      TopicImage topic = image.topicsById().get(id.topicId());
      boolean runs = hosted.contains(topic.name()) || TopicName.isOfJournal(topic.name());
      if ((runs || ranHere(topic, image)) && canLoad(topic, image.partition(id))) {
        Progress it = advanced(id, now);
        next.put(id, it);
        isDone &=
            it.applied() >= it.target() || now - it.since() >= (runs ? STALL_NANOS : START_NANOS);
      }
    }
    progress = next;
    return isDone;
  }

  private boolean ranHere(TopicImage topic, MetadataImage image) {
    return image.hosting(topic.name()).hosts().stream().anyMatch(it -> it.brokerId() == self);
  }

  /** Otherwise it needs other nodes, which may start only when this one is ready. */
  private boolean canLoad(TopicImage topic, PartitionState state) {
    return state.isr().contains(self)
        && state.isr().size() >= topic.config().minIsr(state.replicationFactor());
  }

  private Progress advanced(PartitionId id, long now) {
    Progress before = progress.getOrDefault(id, new Progress(Long.MAX_VALUE, 0, now));
    long end = logEnd.applyAsLong(id);
    long reached = Math.max(before.applied(), applied.applyAsLong(id));
    return new Progress(
        end < 0 ? before.target() : Math.min(before.target(), end),
        reached,
        reached > before.applied() ? now : before.since());
  }
}
