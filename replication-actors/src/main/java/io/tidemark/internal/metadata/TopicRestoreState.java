package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.metadata.RestoreState;
import io.tidemark.internal.record.ProducerIds;
import org.jspecify.annotations.Nullable;

/**
 * Tells a topic's replicas, and the group or transaction coordinators that store their state in the
 * topic, how a restore from a backup affects them: whether to download the backup, reject writes or
 * pause retention. It also identifies the producers from before the restore, which must be
 * rejected: those with an ID below {@code fencedBelow}.
 *
 * @param source the running restore, which names the backup that the replicas must download; null
 *     if they have nothing to download
 * @param sealed whether leaders reject writes, because a restore may replace the topic
 * @param retentionPaused whether retention, compaction and the expiry of consumer groups are
 *     paused. They could otherwise delete the records of an old backup within seconds of the
 *     restore
 */
public record TopicRestoreState(
    @Nullable RestoreState source, boolean sealed, boolean retentionPaused, long fencedBelow) {

  public static final TopicRestoreState NONE =
      new TopicRestoreState(
          /* source= */ null,
          /* sealed= */ false,
          /* retentionPaused= */ false,
          /* fencedBelow= */ 0);

  public static final String FENCED_MESSAGE =
      "the cluster was restored from a backup since this producer began; create a new producer";

  /**
   * Returns whether the producer must be rejected because it got its ID before the restore. Such a
   * producer may be ahead of the backup, and could commit a transaction whose earlier batches are
   * lost.
   */
  public boolean fences(long producerId) {
    return producerId >= 0 && ProducerIds.of(ProducerIds.NO_PRINCIPAL, producerId) < fencedBelow;
  }
}
