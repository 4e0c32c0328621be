package io.tidemark.cluster.internal.node;

import io.tidemark.cluster.internal.NodeContext;
import io.tidemark.cluster.internal.NodeServices;
import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.storage.LocalStorage;
import io.tidemark.internal.version.BuildVersion;
import java.util.List;

/**
 * Builds the request with which a starting node tells the controller how to reach it, what it can
 * do, and what its disk may have lost since the last run.
 */
final class NodeRegistration {
  private NodeRegistration() {}

  /**
   * Returns the registration of this process.
   *
   * @param dataPort the port on which this process accepts connections from other nodes
   * @param lostReplicas the partitions whose local logs are missing or incomplete
   */
  static RegisterBroker of(
      NodeContext node,
      NodeServices services,
      ClientPorts clientPorts,
      int dataPort,
      List<PartitionId> lostReplicas) {
    TidemarkSettings settings = node.settings();
    LocalStorage storage = node.storage();
    return new RegisterBroker(
        settings.brokerId(),
        node.incarnation(),
        storage.directory().directoryId(),
        storage.directory().identity().clusterId().orElse(null),
        node.address(),
        dataPort,
        settings.rack(),
        settings.maxMessageBytes(),
        storage.replicasAreComplete(),
        lostReplicas,
        clientPorts.kafkaAddress(),
        clientPorts.nativePort().number(),
        !settings.hasStorage(),
        /* metadataOffset= */ 0,
        BuildVersion.CURRENT.version(),
        BuildVersion.CURRENT.minLevel(),
        BuildVersion.CURRENT.maxLevel(),
        services.restoreOrder(),
        !services.servesInternalTopics());
  }
}
