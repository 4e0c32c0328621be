package io.tidemark.cluster;

import akka.annotation.ApiMayChange;
import akka.annotation.DoNotInherit;
import java.time.Duration;
import java.time.Instant;

/**
 * Describes one fast failover, in which a failed node lost its lease and was removed from the Akka
 * cluster, so that other nodes could take over its sharded entities.
 */
@DoNotInherit
@ApiMayChange
public interface Failover {
  /** Returns when the node was removed from the Akka cluster. */
  Instant at();

  /** Returns the broker ID of the fenced node. */
  int brokerId();

  /** Returns the {@code host:port} of the fenced node. */
  String address();

  /**
   * Returns true if the node's session timed out or another node could not reach it, and false if
   * its process exited.
   */
  boolean silent();

  /**
   * Returns the broker ID of the controller that was active when this node learned of the failover,
   * or -1 if it is unknown.
   */
  int controllerId();

  /**
   * Returns the time from the failure until other nodes were allowed to start the entities, which
   * does not include their recovery. For a silent node, it is measured from the last contact with
   * the quorum.
   */
  Duration downtime();
}
