package io.tidemark.internal.archive;

import io.tidemark.internal.archive.format.ArchivedObject;
import io.tidemark.internal.archive.format.ObjectName;
import io.tidemark.internal.archive.format.PartitionFolder;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Opens objects in their order, with several requests at once. A small object takes one request,
 * and is then in memory. Use it from one thread.
 */
public final class ObjectPrefetcher {
  private static final int MAX_REQUESTS = 16;

  /** No further request begins while the others may bring this many bytes. */
  private static final int MAX_BYTES = 8 << 20;

  /** Where the requests run. Thread-safe. */
  public record Threads(Executor executor) {
    /** The caller makes one request after the other. */
    public static final Threads NONE = new Threads(Runnable::run);

    public ObjectPrefetcher open(PartitionFolder folder, List<ObjectName> names) {
      return new ObjectPrefetcher(executor, folder, names);
    }
  }

  private final Executor executor;
  private final PartitionFolder folder;
  private final List<ObjectName> names;
  private final Deque<CompletableFuture<ByteBuffer>> requests = new ArrayDeque<>();
  private int opened;
  private long batchBytes;

  /** That of the last object. With thousands of producers, it is larger than the batches. */
  private long trailerBytes;

  private ObjectPrefetcher(Executor executor, PartitionFolder folder, List<ObjectName> names) {
    this.executor = executor;
    this.folder = folder;
    this.names = names;
  }

  /** Blocks. After a failure, the next call continues with the next object. */
  public ArchivedObject next() {
    while (opened + requests.size() < names.size()
        && requests.size() < MAX_REQUESTS
        && batchBytes + trailerBytes * requests.size() < MAX_BYTES) {
      ObjectName name = names.get(opened + requests.size());
      batchBytes += name.bytes() - positionIn(name);
      requests.add(
          CompletableFuture.supplyAsync(
              () -> folder.get(name, positionIn(name), Integer.MAX_VALUE), executor));
    }
    ObjectName name = names.get(opened++);
    int batches = name.bytes() - positionIn(name);
    batchBytes -= batches;
    try {
      ByteBuffer bytes = requests.remove().join();
      trailerBytes = Math.max(0, bytes.remaining() - batches);
      return ArchivedObject.of(folder, name, positionIn(name), bytes);
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  private static int positionIn(ObjectName name) {
    return name.bytes() <= ArchivedObject.RANGE_BYTES ? 0 : name.bytes();
  }
}
