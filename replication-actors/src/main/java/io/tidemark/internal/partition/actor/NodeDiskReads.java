package io.tidemark.internal.partition.actor;

import akka.actor.AbstractExtensionId;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.partition.model.DiskRead;
import io.tidemark.internal.partition.model.DiskReadQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the disk reads with which a node's replicas serve requests, such as fetches, on background
 * threads. Reads wait in a {@link DiskReadQueue}, which limits how many run at once and lets a
 * retried request share the read that is already under way. This class is thread-safe.
 *
 * <p>So that one kind of reader cannot starve the others, there are three queues: one for external
 * clients' fetches and for timestamp searches, one for fetches from within the cluster, and one for
 * reading the records of individual entities and state machines. Many entities and state machines
 * recover at once after a failover, so the last queue gets only half of the disk dispatcher's
 * threads. A follower whose fetches waited behind those reads would drop out of the in-sync
 * replicas.
 */
final class NodeDiskReads implements Extension {
  static final String DISK_DISPATCHER = "tidemark.disk-dispatcher";
  static final String CLIENT_DISPATCHER = "tidemark.client-dispatcher";

  private static final AbstractExtensionId<NodeDiskReads> ID =
      ExtensionIds.classic(NodeDiskReads::new);

  final ReadExecutor streams;
  final ReadExecutor fetches;
  final ReadExecutor clients;

  private NodeDiskReads(ExtendedActorSystem system) {
    this.streams = createExecutor(system, DISK_DISPATCHER, 2);
    this.fetches = createExecutor(system, DISK_DISPATCHER, 1);
    this.clients = createExecutor(system, CLIENT_DISPATCHER, 1);
  }

  static NodeDiskReads of(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /**
   * Creates a queue whose reads may use the dispatcher's number of threads divided by {@code
   * divisor}.
   */
  private static ReadExecutor createExecutor(
      ExtendedActorSystem system, String dispatcher, int divisor) {
    var config = system.settings().config();
    String path = dispatcher + ".thread-pool-executor.fixed-pool-size";
    // An application may have configured a dispatcher that has no fixed size.
    int threads =
        config.hasPath(path) && !config.getString(path).equals("off") ? config.getInt(path) : 16;
    return new ReadExecutor(
        system.dispatchers().lookup(dispatcher), Math.max(1, threads / divisor));
  }

  /** One queue, and the threads that serve it. */
  static final class ReadExecutor {
    private record Request(Supplier<?> work, CompletableFuture<Object> result) {}

    private final Executor threads;
    private final DiskReadQueue<Request> queue;

    ReadExecutor(Executor threads, int maxRunning) {
      this.threads = threads;
      this.queue = new DiskReadQueue<>(maxRunning);
    }

    /**
     * Queues a read. The stage completes with a result that other requests may share, or with null
     * if the read was rejected or dropped.
     */
    @SuppressWarnings("unchecked") // Reads with equal keys have the same type of result.
    <T> CompletionStage<T> submit(DiskRead read, Supplier<T> work) {
      Request request = new Request(work, new CompletableFuture<>());
      DiskReadQueue.Admission<Request> admission;
      synchronized (queue) {
        admission = queue.add(read, request, System.nanoTime());
      }
      if (!admission.accepted()) {
        request.result().complete(null);
      }
      start(admission.started());
      return (CompletionStage<T>) request.result();
    }

    @SuppressWarnings("FutureReturnValueIgnored") // The requests get the failure.
    private void start(DiskReadQueue.@Nullable Job<Request> job) {
      if (job != null) {
        // The callback is added first, or a series of fast reads would recurse on the caller's
        // thread.
        CompletableFuture<Object> read = new CompletableFuture<>();
        read.whenComplete((result, failure) -> finish(job, result, failure));
        read.completeAsync(job.first().work(), threads);
      }
    }

    /**
     * Gives a read's result to all requests that share it, drops expired requests, and starts the
     * next read.
     */
    private void finish(
        DiskReadQueue.Job<Request> job, @Nullable Object result, @Nullable Throwable failure) {
      DiskReadQueue.Completion<Request> completion;
      synchronized (queue) {
        completion = queue.finish(job, System.nanoTime());
      }
      for (Request request : completion.served()) {
        if (failure == null) {
          request.result().complete(result);
        } else {
          request.result().completeExceptionally(failure);
        }
      }
      completion.dropped().forEach(request -> request.result().complete(null));
      start(completion.started());
    }
  }
}
