package io.tidemark.simulation;

import static io.tidemark.simulation.engine.ClusterInvariant.LOG_ACCESS_IS_CORRECT;

import io.tidemark.internal.partition.model.DiskRead;
import io.tidemark.internal.partition.model.DiskReadQueue;
import io.tidemark.simulation.engine.InvariantViolation;
import io.tidemark.simulation.engine.VirtualTimeScheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Simulates a replica's reads from a slow disk, on which clients retry while their first read is
 * still running. The real {@link DiskReadQueue} must let such requests share one read. This class
 * checks that no read runs twice at the same time, and that sharing never gives a request records
 * above its offset limit.
 */
final class SimulatedDiskReads {
  private static final int THREADS = 8;

  /** The callback gets the limit of the read that has served the request. */
  private record Request(DiskRead read, LongConsumer served, Runnable dropped) {}

  private final SimulatedNode node;
  private final BooleanSupplier isRunning;
  private final DiskReadQueue<Request> queue = new DiskReadQueue<>(THREADS);
  private final List<DiskRead> running = new ArrayList<>();

  SimulatedDiskReads(SimulatedNode node, BooleanSupplier isRunning) {
    this.node = node;
    this.isRunning = isRunning;
  }

  void run(DiskRead read, LongConsumer served, Runnable dropped) {
    if (node.readNanos == 0) {
      served.accept(read.limit());
      return;
    }
    var admission = queue.add(read, new Request(read, served, dropped), node.clock());
    if (!admission.accepted()) {
      dropped.run();
    }
    start(admission.started());
  }

  private void start(DiskReadQueue.Job<Request> job) {
    if (job == null) {
      return;
    }
    DiskRead read = job.first().read();
    if (running.stream()
        .anyMatch(it -> it.key().equals(read.key()) && it.limit() == read.limit())) {
      throw new InvariantViolation(
          LOG_ACCESS_IS_CORRECT, node + " runs the same read twice: " + read.key().get(2));
    }
    running.add(read);
    node.after(
        node.readNanos,
        VirtualTimeScheduler.Kind.DISK,
        "a slow read",
        () -> finish(job),
        isRunning);
  }

  private void finish(DiskReadQueue.Job<Request> job) {
    DiskRead read = job.first().read();
    running.remove(read);
    var completion = queue.finish(job, node.clock());
    start(completion.started());
    for (Request request : completion.served()) {
      if (request.read().limit() < read.limit()) {
        throw new InvariantViolation(
            LOG_ACCESS_IS_CORRECT, node + " serves records above " + request.read().limit());
      }
      request.served().accept(read.limit());
    }
    completion.dropped().forEach(request -> request.dropped().run());
  }
}
