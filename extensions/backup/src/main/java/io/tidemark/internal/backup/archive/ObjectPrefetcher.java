package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.format.ArchivedObject;
import io.tidemark.internal.backup.archive.format.ObjectName;
import io.tidemark.internal.backup.archive.format.PartitionFolder;
import io.tidemark.internal.memory.MemoryAccount;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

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

  /** The limits for a restore whose memory account has room for more than {@link #MAX_BYTES}. */
  private static final int MAX_REQUESTS_WITH_ACCOUNT = 64;

  private static final int MAX_BYTES_WITH_ACCOUNT = 48 << 20;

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

  /** The account for the pending bytes beyond {@link #MAX_BYTES}; null if there may be none. */
  private @Nullable MemoryAccount memory;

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

  /**
   * Allows further downloads in advance, as far as the account has room. Call {@link #cancel} in
   * the end.
   */
  public ObjectPrefetcher chargedTo(MemoryAccount account) {
    memory = account;
    return this;
  }

  /** Returns whether {@link #next} would return this object. */
  public boolean isNext(ObjectName name) {
    return nextIndex < names.size() && names.get(nextIndex).equals(name);
  }

  /**
   * Drops the pending downloads and releases their memory. The prefetcher is unusable afterwards.
   */
  public void cancel() {
    downloads.forEach(it -> it.cancel(false));
    downloads.clear();
    pendingBatchBytes = 0;
    updateAccount();
  }

  private long pendingBytes() {
    return pendingBatchBytes + trailerBytes * downloads.size();
  }

  private void updateAccount() {
    if (memory != null) {
      memory.set(Math.max(0, pendingBytes() - MAX_BYTES));
    }
  }

  private boolean mayDownload(ObjectName name) {
    if (memory == null) {
      return downloads.size() < MAX_REQUESTS && pendingBytes() < MAX_BYTES;
    }
    // The size of a trailer is unknown until the first object has arrived.
    return downloads.size() < (nextIndex == 0 ? MAX_REQUESTS : MAX_REQUESTS_WITH_ACCOUNT)
        && (pendingBytes() < MAX_BYTES
            || (pendingBytes() < MAX_BYTES_WITH_ACCOUNT
                && memory.hasRoom(name.batchBytes() + trailerBytes)));
  }

  /** Waits for the next object and returns it. If that fails, the next call skips the object. */
  public ArchivedObject next() {
    while (nextIndex + downloads.size() < names.size()
        && mayDownload(names.get(nextIndex + downloads.size()))) {
      ObjectName name = names.get(nextIndex + downloads.size());
      pendingBatchBytes += name.batchBytes() - downloadPosition(name);
      downloads.add(
          CompletableFuture.supplyAsync(
              () -> ArchivedObject.download(folder, name, downloadPosition(name)), executor));
      updateAccount();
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
    } finally {
      updateAccount();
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
