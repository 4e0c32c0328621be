package io.tidemark.cluster.internal.node;

import io.tidemark.cluster.internal.TidemarkSettings;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.NodeState;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.storage.LocalStorage;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Reports to the controller when this node's disk usage crosses a threshold, so that the controller
 * stops placing replicas here or moves them away. The report is repeated until the cluster metadata
 * reflects it.
 */
final class DiskUsageReporter {
  private final TidemarkSettings settings;
  private final LocalStorage storage;
  private final AtomicBoolean isReportInFlight = new AtomicBoolean();

  DiskUsageReporter(TidemarkSettings settings, LocalStorage storage) {
    this.settings = settings;
    this.storage = storage;
  }

  /**
   * Reports this node's level of disk usage to the controller if the metadata has a different
   * level, unless a report is already in flight.
   */
  void reportIfChanged(MetadataImage image, BrokerApi broker) {
    NodeState.Disk disk = NodeState.Disk.of(storage.usedPercent(), settings.maxDiskUsagePercent());
    if (storage.diskFullMessage() != null && disk == NodeState.Disk.FREE) {
      disk = NodeState.Disk.CROWDED;
    }
    if (settings.hasStorage()
        && disk != image.nodes().stateOf(settings.brokerId()).disk()
        && isReportInFlight.compareAndSet(false, true)) {
      broker.sendToController(
          Caller.node(""),
          new ControllerRequest.ReportDisk(settings.brokerId(), disk),
          response -> isReportInFlight.set(false));
    }
  }
}
