package io.tidemark.cluster.internal;

import io.tidemark.internal.controller.actor.ControllerBackups;
import io.tidemark.internal.partition.actor.ReplicaBackups;
import io.tidemark.internal.protocol.metadata.RestoreOrder;

/**
 * The service that gives a node's replicas and its controller their backups. The backup module
 * implements it, and a node without that module has {@code MissingBackups} instead.
 */
public interface NodeBackups extends NodeService, ReplicaBackups.Factory {
  /** Returns this node's {@code tidemark.restore} settings, which it sends when it registers. */
  RestoreOrder restoreOrder();

  /**
   * Creates the backups of this node's controller. This is called inside the controller's actor.
   */
  ControllerBackups forController(ControllerBackups.Host host);
}
