package io.tidemark.internal.storage.files;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Limits the number of open files, because a node can have more segment files than the operating
 * system lets it open. When the pool is full, it closes the least recently used handle. It never
 * closes a handle in use, so the limit can be exceeded by the number of threads.
 *
 * <p>Readers and writers use separate handles. An interrupt closes the handle that the thread is
 * using, and an interrupted reader must not fail a write.
 */
public final class FileHandlePool implements AutoCloseable {
  public enum Access {
    READ,
    WRITE
  }

  /** Computes a result from a pooled channel, which it must neither close nor keep. */
  public interface Action<T> {
    T apply(FileChannel channel) throws IOException;
  }

  /** An action without a result. It extends {@link Action} so that a write allocates no adapter. */
  public interface VoidAction extends Action<Boolean> {
    void run(FileChannel channel) throws IOException;

    @Override
    default Boolean apply(FileChannel channel) throws IOException {
      run(channel);
      return true;
    }
  }

  /** Computes a result from files that it opens itself. */
  public interface FileOperation<T> {
    T run() throws IOException;
  }

  private record Key(Path file, Access access) {}

  private static final class Handle {
    final FileChannel channel;
    int users;
    boolean retired;

    Handle(FileChannel channel) {
      this.channel = channel;
    }
  }

  /** How long the pool stays smaller after the process had too many open files. */
  private static final long REDUCED_LIMIT_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final int configuredLimit;
  private int limit;
  private long raiseAtNanos;
  private final Map<Key, Handle> handles =
      new LinkedHashMap<>(64, /* loadFactor= */ 0.75f, /* accessOrder= */ true);

  private final Set<Path> unpooledFolders = ConcurrentHashMap.newKeySet();

  /** The reason why all file access fails, or null while the pool is usable. */
  private volatile @Nullable IOException unusableCause;

  public FileHandlePool(int limit) {
    this.configuredLimit = limit;
    this.limit = limit;
  }

  /** Blocks all further file access: every later call fails with this cause. */
  public void markUnusable(IOException cause) {
    unusableCause = cause;
  }

  public boolean isUsable() {
    return unusableCause == null;
  }

  /**
   * Checks that file access is still allowed.
   *
   * @throws IOException if {@link #markUnusable} has been called
   */
  public void checkUsable() throws IOException {
    IOException cause = unusableCause;
    if (cause != null) {
      throw new IOException(cause.getMessage(), cause);
    }
  }

  /**
   * Runs an action that opens its own files. If the process has too many open files, it closes
   * unused handles and tries once more.
   *
   * @param action must be safe to repeat
   */
  public <T> T retryIfTooManyOpenFiles(FileOperation<T> action) throws IOException {
    checkUsable();
    try {
      return action.run();
    } catch (FileSystemException e) {
      // Java has no exception class for "too many open files", so any unspecific file system error
      // may mean that. Close unused handles and retry to find out.
      int half = Math.max(2, size() / 2);
      if (e.getClass() != FileSystemException.class || !closeUnusedAbove(half)) {
        throw e;
      }
      T result = action.run();
      lowerLimit(half);
      return result;
    }
  }

  /** Lowers the pool's limit for a while, after the process has run out of file descriptors. */
  private synchronized void lowerLimit(int maxHandles) {
    limit = Math.min(limit, maxHandles);
    raiseAtNanos = System.nanoTime() + REDUCED_LIMIT_NANOS;
  }

  /** Doubles a lowered limit, at most once a minute, until it is back at the configured value. */
  private void raiseLimitIfDue() {
    if (limit < configuredLimit && System.nanoTime() - raiseAtNanos > 0) {
      limit = Math.min(configuredLimit, limit * 2);
      raiseAtNanos = System.nanoTime() + REDUCED_LIMIT_NANOS;
    }
  }

  /** Runs the action with the file's channel, which stays open until the action returns. */
  public <T> T withChannel(Path file, Access access, Action<T> action) throws IOException {
    checkUsable();
    Key key = new Key(file, access);
    for (boolean retry = access == Access.READ; ; retry = false) {
      Handle handle = acquire(key);
      try {
        return action.apply(handle.channel);
      } catch (ClosedByInterruptException e) {
        retire(key, handle);
        throw e;
      } catch (ClosedChannelException e) {
        // An interrupt of another thread may have closed the shared channel, so a read retries
        // once.
        retire(key, handle);
        if (!retry) {
          throw e;
        }
      } finally {
        release(handle);
      }
    }
  }

  /** Runs an action without a result on the file's channel, which stays open until it returns. */
  public void runWithChannel(Path file, Access access, VoidAction action) throws IOException {
    withChannel(file, access, action);
  }

  /** Returns a handle for the file, opening it if necessary. The caller must release the handle. */
  private synchronized Handle acquire(Key key) throws IOException {
    Handle handle = handles.get(key);
    if (handle == null) {
      handle = new Handle(retryIfTooManyOpenFiles(() -> open(key)));
      handles.put(key, handle);
      if (unpooledFolders.stream().anyMatch(key.file::startsWith)) {
        retire(key, handle);
      }
    }
    handle.users++;
    raiseLimitIfDue();
    closeUnusedAbove(limit);
    return handle;
  }

  private static FileChannel open(Key key) throws IOException {
    return key.access == Access.READ
        ? FileChannel.open(key.file, StandardOpenOption.READ)
        : FileChannel.open(key.file, StandardOpenOption.READ, StandardOpenOption.WRITE);
  }

  /**
   * Closes unused handles, least recently used first, until the pool has shrunk to the given size.
   * Returns whether any handle was closed.
   */
  private synchronized boolean closeUnusedAbove(int maxHandles) throws IOException {
    boolean closed = false;
    Iterator<Handle> oldestFirst = handles.values().iterator();
    while (handles.size() > maxHandles && oldestFirst.hasNext()) {
      Handle candidate = oldestFirst.next();
      if (candidate.users == 0) {
        oldestFirst.remove();
        candidate.channel.close();
        closed = true;
      }
    }
    return closed;
  }

  private void release(Handle handle) throws IOException {
    boolean isLastUser;
    synchronized (this) {
      handle.users--;
      isLastUser = handle.retired && handle.users == 0;
    }
    if (isLastUser) {
      handle.channel.close();
    }
  }

  /** Removes a handle from the pool, so that its last user closes it. */
  private synchronized void retire(Key key, Handle handle) {
    handle.retired = true;
    handles.remove(key, handle);
  }

  /**
   * Closes the handles of a deleted file as soon as nobody uses them. Closing can take long,
   * because it frees the file's space; other threads do not wait for it.
   */
  public void evict(Path file) throws IOException {
    for (Access access : Access.values()) {
      Handle unused = removeHandle(new Key(file, access));
      if (unused != null) {
        unused.channel.close();
      }
    }
  }

  /** Closes the handles of all files in a moved or deleted folder, as soon as nobody uses them. */
  public void evictAllIn(Path folder) throws IOException {
    for (Path file : pooledFilesIn(folder)) {
      evict(file);
    }
  }

  /** Closes the folder's handles, and pools no new ones while the operation runs. */
  public void withoutPooling(Path folder, DiskOperation operation) throws IOException {
    unpooledFolders.add(folder);
    try {
      evictAllIn(folder);
      operation.run();
    } finally {
      unpooledFolders.remove(folder);
    }
  }

  private synchronized List<Path> pooledFilesIn(Path folder) {
    return handles.keySet().stream().map(Key::file).filter(it -> it.startsWith(folder)).toList();
  }

  /**
   * Removes a handle from the pool, and returns it for the caller to close. Returns null if there
   * is no handle, or if its last user will close it.
   */
  private synchronized @Nullable Handle removeHandle(Key key) {
    Handle handle = handles.get(key);
    if (handle == null) {
      return null;
    }
    retire(key, handle);
    return handle.users == 0 ? handle : null;
  }

  public synchronized int size() {
    return handles.size();
  }

  @Override
  public synchronized void close() throws IOException {
    List<Handle> all = new ArrayList<>(handles.values());
    handles.clear();
    for (Handle handle : all) {
      handle.channel.close();
    }
  }
}
