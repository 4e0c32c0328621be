package io.tidemark.internal.controller.member;

import io.tidemark.internal.quorum.ClusterIdentityCheck;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Lets the controller quorum read and change the identity that is stored in this node's data
 * directory, and report that the cluster rejects this identity. No method blocks.
 *
 * <p>The identity consists of the cluster's ID, the directory's own ID and the quorum's generation.
 * The generation is a number that rises whenever an operator rebuilds the quorum from one surviving
 * node. It keeps the members of the old and the rebuilt quorum apart.
 */
public interface QuorumMemberDirectory {
  /**
   * Returns the ID of the cluster to which the directory's data belongs, or null for a new
   * directory.
   */
  @Nullable UUID clusterId();

  /** Returns the quorum generation that is stored in the directory. */
  long generation();

  /** Stores a higher generation. {@link #generation} returns it when it is durable. */
  void adoptGeneration(long generation);

  /**
   * Stores a new directory ID and the generation, and restarts the node. Until then, {@link
   * #generation} does not change, because the old ID must never appear in the new generation.
   *
   * @param reason completes a sentence for the operator that begins with "The directory"
   */
  void renewDirectoryId(long generation, String reason);

  /**
   * Returns the highest generation that this directory has declined to join ({@link
   * #rejectGeneration}), or 0 if there is none.
   */
  long rejectedGeneration();

  /**
   * Records on disk that this directory will never join the rebuilt quorum of the given generation,
   * and reports this to the operator.
   */
  void rejectGeneration(long generation, String reason);

  /** Reports that the configured voters will never accept this directory. */
  void reportRejectedByVoters(String reason);

  /**
   * Reports that another running node has the broker ID of this node, whose directory is new. This
   * node fails permanently if the conflict persists.
   */
  void reportDuplicateBrokerId(String reason);

  /**
   * Publishes the updated identity check, which the rest of the node applies to its messages and
   * connections.
   */
  void publishIdentityCheck(ClusterIdentityCheck check);
}
