package io.tidemark.internal.protocol.metadata;

import io.tidemark.common.Backup;
import java.util.List;
import java.util.UUID;

/**
 * The progress of the current or most recent restore from a backup. It is stored in the metadata
 * log, so that a new controller can continue the restore after a failover.
 *
 * @param url the store; empty for the cluster's own
 * @param askedMs the time that the operator has asked for, by which a repeated call is recognised
 * @param copy {@link TopicCopy#NONE} when the whole cluster is restored
 * @param tiers whether the old records of tiered topics stay in a store
 * @param fencedBelow lower producer IDs were given before the backup's cluster was restored here
 */
public record RestoreState(
    Phase phase,
    String url,
    Backup backup,
    long askedMs,
    TopicCopy copy,
    boolean tiers,
    long fencedBelow) {

  public static final RestoreState NONE =
      new RestoreState(
          Phase.NONE, "", new Backup(new UUID(0, 0), 0, 0), 0, TopicCopy.NONE, false, 0);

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

  /** Returns whether it has begun, and has not opened all its topics. */
  public boolean running() {
    return phase != Phase.NONE && phase != Phase.OPEN;
  }

  /** Returns whether leaders reject writes, and the controller creates no other topics. */
  public boolean seals() {
    return phase == Phase.CHECKING || phase == Phase.CREATING || cancelled();
  }

  /** Returns whether the whole cluster is restored. */
  public boolean whole() {
    return copy.topic().isEmpty();
  }

  public RestoreState in(Phase next, long newFencedBelow) {
    return new RestoreState(next, url, backup, askedMs, copy, tiers, newFencedBelow);
  }
}
