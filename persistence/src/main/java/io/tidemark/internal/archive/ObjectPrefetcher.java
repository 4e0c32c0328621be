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
  private final Deque<CompletableFuture<ByteBuffer>> requests = new ArrayDeque<>();
  private int opened;
  /** The total size of the record batches in the pending downloads. */
  private long batchBytes;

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
    while (opened + requests.size() < names.size()
        && requests.size() < MAX_REQUESTS
        && batchBytes + trailerBytes * requests.size() < MAX_BYTES) {
      ObjectName name = names.get(opened + requests.size());
      batchBytes += name.bytes() - positionIn(name);
      requests.add(
          CompletableFuture.supplyAsync(
              () -> ArchivedObject.download(folder, name, positionIn(name)), executor));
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

  /** Returns the byte position from which to download an object: 0 for a small object, and the start of the metadata at its end for a large one. */
  private static int positionIn(ObjectName name) {
    return name.bytes() <= ArchivedObject.RANGE_BYTES ? 0 : name.bytes();
  }
}
