package io.tidemark.simulation;

import static io.tidemark.simulation.Simulation.MS;
import static io.tidemark.simulation.engine.ClusterInvariant.ARCHIVE_KEEPS_NEEDED_RECORDS;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.archive.ArchiveProgress;
import io.tidemark.internal.archive.ArchiveTask;
import io.tidemark.internal.archive.MemoryStore;
import io.tidemark.internal.archive.RemoteLogReader;
import io.tidemark.internal.archive.RemoteReadCache;
import io.tidemark.internal.archive.format.PartitionFolder;
import io.tidemark.internal.archive.store.ObjectStoreException;
import io.tidemark.internal.log.compaction.BatchSource;
import io.tidemark.internal.log.read.BatchReader;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.replica.model.ReplicaInput;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler.Kind;
import io.tidemark.simulation.plan.SimulationFeature;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Runs a simulated replica's uploads to the object store and its reads of tiered records, using the
 * real code. It makes the store slow, fails requests and loses responses. As with S3, an upload can
 * take effect long after its sender has given up or crashed.
 */
final class SimulatedArchiver {
  private final SimulatedReplica replica;
  private final Simulation sim;
  private final RemoteReadCache cache;

  SimulatedArchiver(SimulatedReplica replica) {
    this.replica = replica;
    this.sim = replica.node.sim;
    this.cache =
        new RemoteReadCache(
            this::readNow, new MemoryBudget(60 << 10).open(MemoryCategory.ARCHIVE, "cache"));
  }

  private CompletableFuture<Object> readNow(Supplier<Object> read) {
    return CompletableFuture.supplyAsync(
        () -> {
          sim.archive.maybeFail();
          return read.get();
        },
        Runnable::run);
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
        completeAfter(delay(), new ReplicaInput.ArchiveTaskCompleted(task, null, "no answer"));
      } else {
        completeAfter(arrives + 1, new ReplicaInput.ArchiveTaskCompleted(task, progress, null));
      }
    } catch (ObjectStoreException | IllegalStateException e) {
      sim.coverage.count(e instanceof ObjectStoreException ? "upload-failed" : "upload-overtaken");
      completeAfter(1, new ReplicaInput.ArchiveTaskCompleted(task, null, e.getMessage()));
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

  void run(ReplicaEffect.ReadTrailer read) {
    ReplicaInput result;
    try {
      var event =
          readRemote(
              read.localStartOffset() - 1,
              it ->
                  it.buildInstallEvent(read.startOffset(), read.localStartOffset(), read.epoch()));
      result = new ReplicaInput.TrailerRead(read.requestId(), event, null);
    } catch (ObjectStoreException e) {
      result = new ReplicaInput.TrailerRead(read.requestId(), null, e.getMessage());
    }
    completeAfter(delay(), result);
  }

  FetchResponse read(ReplicaEffect.ReadAndRespond read) {
    try {
      RemoteLogReader.ReadResult found =
          readRemote(
              read.fromOffset(),
              it -> it.read(read.log(), read.fromOffset(), read.limitOffset(), read.maxBytes()));
      sim.coverage.count("remote-read");
      return read.responseWith(found.batches(), found.aborted());
    } catch (ObjectStoreException e) {
      return read.errorResponse(ErrorCode.OFFSET_NOT_AVAILABLE);
    }
  }

  /**
   * Searches the tiered records for a timestamp, and checks the result.
   *
   * @param expected the result of the same search in all batches that were written to the log
   */
  ListOffsetsResponse find(ReplicaEffect.SearchAndRespond find, ListOffsetsResponse expected) {
    try {
      BatchReader.OffsetAndTimestamp found =
          readRemote(
              find.log().startOffset(),
              it -> it.findByTimestamp(find.log(), find.timestamp(), find.limitOffset()));
      boolean isRemote =
          0 <= expected.offset() && expected.offset() < find.log().localStartOffset();
      if (isRemote ? found == null || found.offset() != expected.offset() : found != null) {
        throw new InvariantViolation(
            ARCHIVE_KEEPS_NEEDED_RECORDS,
            "%s finds %s instead of %s".formatted(replica.node, found, expected));
      }
      sim.coverage.count("remote-search");
      return expected;
    } catch (ObjectStoreException e) {
      return ListOffsetsResponse.failed(
          ErrorCode.OFFSET_NOT_AVAILABLE, find.notFound().currentLeader());
    }
  }

  private <T> T readRemote(long offset, Function<RemoteLogReader, CompletableFuture<T>> read) {
    try {
      return read.apply(new RemoteLogReader(sim.archive.folderOf(replica.partition), cache)).join();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof ObjectStoreException failure)) {
        throw e;
      }
      if (failure.isMissingOrDamaged() && !sim.archive.isDeleted(replica.partition, offset)) {
        throw new InvariantViolation(
            ARCHIVE_KEEPS_NEEDED_RECORDS,
            "%s with %s: %s".formatted(replica.node, replica.log, failure));
      }
      throw failure;
    }
  }
}
