package io.tidemark.internal.protocol.metadata;

import io.tidemark.common.Backup;
import java.util.List;
import java.util.UUID;

/**
 * The progress of the current or most recent restore from a backup. It is stored in the metadata
 * log, so that a new controller can continue the restore after a failover.
 *
 * @param url the URL of the object store, or empty for the store that the cluster is configured
 *     with
 * @param askedMs the point in time that the operator asked to restore. It lets the controller
 *     recognize a retry of the same request
 * @param copy the single topic to restore and its new name, or {@link TopicCopy#NONE} if the whole
 *     cluster is restored
 * @param fencedBelow producer IDs below this value were issued before the restore, so writes with
 *     them are rejected
 */
public record RestoreState(
    Phase phase, String url, Backup backup, long askedMs, TopicCopy copy, long fencedBelow) {

  public static final RestoreState NONE =
      new RestoreState(
          Phase.NONE,
          /* url= */ "",
          new Backup(new UUID(0, 0), /* id= */ 0, /* timeMs= */ 0),
          /* askedMs= */ 0,
          TopicCopy.NONE,
          /* fencedBelow= */ 0);

  public static final String CANCELLED_TEXT =
      "the restore was cancelled, so this cluster lacks data and serves no requests. Start its nodes again with empty directories";

  /** The phases in their order. The restore of one topic begins with FILLING. */
  public enum Phase {
    NONE,
    /** All leaders reject writes, and the controller checks that they have no data. */
    CHECKING,
    /** The controller creates the settings, ACLs and topics of the backup. */
    CREATING,
    /** The replicas read the backup. Each topic gets leaders when its replicas are complete. */
    FILLING,
    /** All topics have leaders. Side effects, retention and compaction wait for the operator. */
    OPEN,
    /** The restore of the whole cluster was cancelled. It never opens, because it lacks data. */
    CANCELLED
  }

  /**
   * A topic that is restored under a new name.
   *
   * @param commits the producers whose open transactions were already decided to commit
   */
  public record TopicCopy(String topic, String newName, List<Long> commits) {
    public static final TopicCopy NONE = new TopicCopy("", "", List.of());

    public TopicCopy {
      commits = List.copyOf(commits);
    }
  }

  public boolean cancelled() {
    return phase == Phase.CANCELLED;
  }

  /**
   * Returns whether a restore has begun and has not made all its topics available. This includes a
   * cancelled restore.
   */
  public boolean running() {
    return phase != Phase.NONE && phase != Phase.OPEN;
  }

  /** Returns whether leaders reject writes, and the controller creates no other topics. */
  public boolean blocksWrites() {
    return phase == Phase.CHECKING || phase == Phase.CREATING || cancelled();
  }

  /** Returns whether the restore covers the whole cluster rather than a single topic. */
  public boolean coversWholeCluster() {
    return copy.topic().isEmpty();
  }

  /**
   * Returns a copy in the given phase, which rejects the producer IDs below {@code newFencedBelow}.
   */
  public RestoreState withPhase(Phase nextPhase, long newFencedBelow) {
    return new RestoreState(nextPhase, url, backup, askedMs, copy, newFencedBelow);
  }
}
