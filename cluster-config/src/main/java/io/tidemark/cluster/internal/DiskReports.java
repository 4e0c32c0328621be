package io.tidemark.cluster.internal;

import io.tidemark.broker.BrokerApi;
import io.tidemark.journal.Storage;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.ControllerRequest;
import io.tidemark.protocol.NodeState;
import io.tidemark.security.Caller;
import java.util.concurrent.atomic.AtomicBoolean;

/** Tells the controller how full this node's disk is, whenever the metadata says otherwise. */
final class DiskReports {
  private final TidemarkSettings settings;
  private final Storage storage;
  private final AtomicBoolean reporting = new AtomicBoolean();

  DiskReports(TidemarkSettings settings, Storage storage) {
    this.settings = settings;
    this.storage = storage;
  }

  void compareWith(MetadataImage image, BrokerApi broker) {
    NodeState.Disk disk = NodeState.Disk.of(storage.usedPercent(), settings.maxDiskUsage());
    if (storage.diskFull() != null && disk == NodeState.Disk.FREE) {
      disk = NodeState.Disk.CROWDED;
    }
    if (settings.hasStorage()
        && disk != image.nodes().of(settings.brokerId()).disk()
        && reporting.compareAndSet(false, true)) {
      broker.control(
          Caller.node(""),
          new ControllerRequest.ReportDisk(settings.brokerId(), disk),
          answer -> reporting.set(false));
    }
  }
}
