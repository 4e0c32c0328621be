package io.tidemark.common;

/** Explains why a node cannot continue. It is the result of {@code Tidemark.whenFailed()}. */
public interface NodeFailure {
  /**
   * Returns the kind of failure, from which an application can decide whether to restart the node.
   */
  Reason reason();

  /** Returns an explanation for the operator. The wording may change in any release. */
  String message();

  /** The kinds of failure. Later releases may add constants. */
  enum Reason {
    /**
     * The data directory belongs to another cluster, or is a copy of another node's directory.
     * Restarting with the same directory does not help. This is the only failure after which the
     * actor system keeps running until the application terminates it.
     */
    DIRECTORY_REJECTED,

    /**
     * Another running node has the same {@code tidemark.broker.id}. Give this node a new ID and an
     * empty directory.
     */
    DUPLICATE_BROKER_ID,

    /**
     * This version of Tidemark does not support the cluster's feature level. Deploy a version that
     * does.
     */
    UNSUPPORTED_FEATURE_LEVEL,

    /**
     * This node shards an entity type by partition, but an older member has started the same type
     * with Akka's {@code ClusterSharding.init}. Stop all members before you start this release.
     */
    CONFLICTING_SHARDING,

    /**
     * An actor or thread that the node depends on has failed. Restart the node in a new actor
     * system.
     */
    INTERNAL_ERROR
  }
}
