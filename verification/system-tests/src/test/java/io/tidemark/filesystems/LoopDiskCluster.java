package io.tidemark.filesystems;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.tidemark.machines.Machines;
import io.tidemark.testkit.TidemarkTestKit;
import io.tidemark.testkit.internal.nodes.ConditionPoller;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntConsumer;
import org.slf4j.LoggerFactory;

/**
 * One or three nodes of the test kit, each on its own {@link LoopDisk}, with a {@link Workload}.
 */
final class LoopDiskCluster implements AutoCloseable {
  private static final String SETTINGS =
      """
      include required(classpath("tidemark-journal.conf"))
      akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider
      tidemark {
        replication.flush = %s
        storage.directory = "%s/data/node"
        memory = 256 MiB
        entities.partitions = 2
        # With small files, a short test also rolls segments and takes metadata snapshots.
        storage { segment.max-size = 256 KiB, write-ahead-size = 1 MiB, min-free-space = 16 MiB }
        controller.snapshot-interval = 8 KiB
      }
      # No node must be downed because the JVM was suspended while the disks were copied.
      akka.cluster.failure-detector.acceptable-heartbeat-pause = 60 s
      """;

  final List<LoopDisk> disks = new ArrayList<>();
  final TidemarkTestKit nodes;
  final Workload workload;

  LoopDiskCluster(String flushPolicy, LoopDisk.Type... types) throws IOException {
    for (LoopDisk.Type type : types) {
      disks.add(new LoopDisk(type));
    }
    TidemarkTestKit kit =
        types.length == 1 ? TidemarkTestKit.singleNode() : TidemarkTestKit.threeNodes();
    nodes =
        kit.withSettings(id -> SETTINGS.formatted(flushPolicy, disks.get(id - 1).mountPoint()))
            .onStart((id, system) -> Machines.get(system).init(MachineCounter.TYPE))
            .start();
    workload = new Workload(nodes);
  }

  /** Cuts the power of all nodes at the same instant. */
  void losePower() throws IOException {
    List<String> acknowledged = LoopDisk.capture(disks, workload.acknowledgementFile());
    workload.stop();
    onAllNodes(nodes::kill);
    // Undo everything that has happened since that instant.
    Files.write(workload.acknowledgementFile(), acknowledged);
    revertDisks();
  }

  /** Stops the nodes gracefully, which leaves no write-ahead file that could hide a loss. */
  void stopAndLosePower() throws IOException {
    workload.stop();
    onAllNodes(nodes::stop);
    LoopDisk.capture(disks, workload.acknowledgementFile());
    revertDisks();
  }

  private void revertDisks() throws IOException {
    for (LoopDisk disk : disks) {
      disk.revertToCapture();
    }
  }

  /** Starts the nodes with a new boot ID, and does not wait until they are ready. */
  void reboot() throws IOException {
    MountNamespace.changeBootId();
    nodes.ids().forEach(nodes::restart);
  }

  List<String> lostWrites() throws IOException {
    nodes.ids().forEach(nodes::awaitReady);
    return workload.lostWrites();
  }

  /** Makes all devices fail their writes, until a node has logged an I/O error. */
  void failFlushes() throws IOException {
    AtomicBoolean hasFailed = new AtomicBoolean();
    AppenderBase<ILoggingEvent> observer =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            String text =
                event.getFormattedMessage()
                    + ThrowableProxyUtil.asString(event.getThrowableProxy());
            if (text.contains("Input/output error") || text.contains("Read-only file system")) {
              hasFailed.set(true);
            }
          }
        };
    Logger logger = (Logger) LoggerFactory.getLogger("io.tidemark");
    observer.start();
    logger.addAppender(observer);
    for (LoopDisk disk : disks) {
      disk.startFailing();
    }
    ConditionPoller.pollUntil("an I/O error in the log", hasFailed::get, failed -> failed);
    logger.detachAppender(observer);
    for (LoopDisk disk : disks) {
      disk.stopFailing();
    }
  }

  private void onAllNodes(IntConsumer action) {
    Executor newThread = task -> new Thread(task).start();
    nodes.ids().stream()
        .map(id -> CompletableFuture.runAsync(() -> action.accept(id), newThread))
        .toList()
        .forEach(CompletableFuture::join);
  }

  @Override
  public void close() throws IOException {
    workload.stop();
    nodes.close();
    for (LoopDisk disk : disks) {
      disk.close();
    }
  }
}
