package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;

import io.tidemark.internal.backup.archive.ArchiveProgress;
import io.tidemark.internal.backup.archive.ArchiveTask;
import io.tidemark.internal.backup.archive.MemoryStore;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import io.tidemark.internal.backup.upload.ArchiveTaskCompleted;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import io.tidemark.simulation.plan.SimulationFeature;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Runs a simulated replica's uploads to the object store, using the real code. It makes the store
 * slow, fails requests and loses responses. As with S3, an upload can take effect long after its
 * sender has given up or crashed.
 */
final class SimulatedArchiver {
  private final SimulatedReplica replica;
  private final Simulation sim;

  SimulatedArchiver(SimulatedReplica replica) {
    this.replica = replica;
    this.sim = replica.node.sim;
  }

  private long delay() {
    boolean slow = !sim.faults.isHealed() && sim.random.happens(0.1);
    return 1 + sim.random.below((slow ? 900 : 10) * MS);
  }

  void run(ArchiveTask task) {
    replica.node.after(delay(), Kind.DISK, "the store is asked", () -> runNow(task));
  }

  private void runNow(ArchiveTask task) {
    if (replica.isStopped()) {
      return;
    }
    List<Runnable> writes = new ArrayList<>();
    MemoryStore delaying =
        new MemoryStore(sim.archive.store) {
          @Override
          public void put(String name, List<ByteBuffer> content) {
            sim.second.recordObjectChange(name);
            sim.archive.checkUpload(replica, task, content);
            writes.add(() -> sim.archive.put(replica.partition, name, content));
          }
        };
    PartitionFolder folder =
        new PartitionFolder(delaying, sim.archive.folderOf(replica.partition).path());
    try {
      sim.archive.maybeFail();
      Supplier<ArchiveProgress> work = () -> task.run(sourceOf(task), folder, wallClockMs());
      ArchiveProgress progress =
          sim.mix.has(SimulationFeature.BACKUP)
              ? new SimulatedObjectStoreHost(replica.node, replica.node.quorum().image())
                  .fence(sim.archive.store)
                  .asWriter(work)
              : work.get();
      long arrives = writes.isEmpty() ? 0 : delay();
      writes.forEach(it -> sim.scheduler.add(sim.now + arrives, Kind.DISK, 0, "an object", it));
      if (!sim.faults.isHealed() && sim.random.happens(0.1)) {
        sim.coverage.count("store-answer-lost");
        completeAfter(delay(), new ArchiveTaskCompleted(task, null, "no answer"));
      } else {
        completeAfter(arrives + 1, new ArchiveTaskCompleted(task, progress, null));
      }
    } catch (ObjectStoreException | IllegalStateException e) {
      sim.coverage.count(e instanceof ObjectStoreException ? "upload-failed" : "upload-overtaken");
      completeAfter(1, new ArchiveTaskCompleted(task, null, e.getMessage()));
    }
  }

  /**
   * Returns a clock on which days pass within seconds, so that the daily uploads of compacted logs
   * happen.
   */
  private long wallClockMs() {
    return sim.now / MS * 50_000;
  }

  private BatchSource sourceOf(ArchiveTask task) {
    return (from, limit, maxBytes) -> {
      if (!sim.faults.isHealed()
          && replica.log.unreadableBatches().stream()
              .anyMatch(it -> it.base() <= from && from < it.end())) {
        throw new IllegalStateException("the disk is damaged");
      }
      return replica.log.read(task.log(), from, limit, maxBytes);
    };
  }

  private void completeAfter(long delay, ReplicaInput result) {
    replica.node.after(delay, Kind.DISK, "the store answers", () -> replica.handle(result));
  }
}
