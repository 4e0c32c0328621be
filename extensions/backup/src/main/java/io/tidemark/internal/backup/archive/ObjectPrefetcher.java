package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;

/**
 * Opens a list of objects from the object store in order, while downloading the following ones in
 * parallel. Otherwise, restoring or merging many small objects would wait for the store's latency
 * once per object.
 *
 * <p>Objects with up to 4 MiB of records are downloaded completely. Of a larger object, only the
 * metadata at its end is downloaded, which includes the index of its record batches. The number of
 * requests and the bytes in flight are bounded. This class is not thread-safe.
 */
public final class ObjectPrefetcher {
  private static final int MAX_REQUESTS = 16;

  /** No further download starts while the pending downloads are estimated at this many bytes. */
  private static final int MAX_BYTES = 8 << 20;

  /** Creates prefetchers that run their downloads on the given executor. It is thread-safe. */
  public record Threads(Executor executor) {
    /** Runs the downloads one after the other on the caller's thread. */
    public static final Threads NONE = new Threads(Runnable::run);

    public ObjectPrefetcher open(PartitionFolder folder, List<ObjectName> names) {
      return new ObjectPrefetcher(executor, folder, names);
    }
  }

  private final Executor executor;
  private final PartitionFolder folder;
  private final List<ObjectName> names;
  private final Deque<CompletableFuture<ByteBuffer>> downloads = new ArrayDeque<>();
  private int nextIndex;

  /** The total size of the record batches in the pending downloads. */
  private long pendingBatchBytes;

  /**
   * The size of the last object's trailer, as an estimate for the next ones. With thousands of
   * producers, it is larger than the batches.
   */
  private long trailerBytes;

  private ObjectPrefetcher(Executor executor, PartitionFolder folder, List<ObjectName> names) {
    this.executor = executor;
    this.folder = folder;
    this.names = names;
  }

  /** Waits for the next object and returns it. If that fails, the next call skips the object. */
  public ArchivedObject next() {
    while (nextIndex + downloads.size() < names.size()
        && downloads.size() < MAX_REQUESTS
        && pendingBatchBytes + trailerBytes * downloads.size() < MAX_BYTES) {
      ObjectName name = names.get(nextIndex + downloads.size());
      pendingBatchBytes += name.batchBytes() - downloadPosition(name);
      downloads.add(
          CompletableFuture.supplyAsync(
              () -> ArchivedObject.download(folder, name, downloadPosition(name)), executor));
    }
    ObjectName name = names.get(nextIndex++);
    int downloadedBatchBytes = name.batchBytes() - downloadPosition(name);
    pendingBatchBytes -= downloadedBatchBytes;
    try {
      ByteBuffer bytes = downloads.remove().join();
      trailerBytes = Math.max(0, bytes.remaining() - downloadedBatchBytes);
      return ArchivedObject.fromDownload(folder, name, downloadPosition(name), bytes);
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }

  /**
   * Returns the byte position from which to download an object: 0 for a small object, and the start
   * of the metadata at its end for a large one.
   */
  private static int downloadPosition(ObjectName name) {
    return name.batchBytes() <= ArchivedObject.RANGE_BYTES ? 0 : name.batchBytes();
  }
}
