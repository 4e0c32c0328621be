package io.tidemark.internal.backup;

import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ParallelRequests;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.function.Function;

/**
 * Makes each request to a store take virtual time, and counts the requests. Parallel work overlaps
 * as it does on a node, although it runs on the caller's thread.
 */
public final class SlowStore implements ObjectStore, ParallelRequests {
  /** The upper end of what Amazon gives for a small request. */
  public static final long DEFAULT_LATENCY_MS = 200;

  private static final int NAMES_PER_PAGE = 1_000;

  /** The number of requests by kind and folder, such as "list cluster/topic-0/". */
  private final Map<String, Long> requests = new HashMap<>();

  private final ObjectStore store;
  public long latencyMs = DEFAULT_LATENCY_MS;
  private long elapsedMs;

  SlowStore(ObjectStore store) {
    this.store = store;
  }

  /** Returns the time that the requests since the last call have taken. */
  long takeElapsedMs() {
    long taken = elapsedMs;
    elapsedMs = 0;
    return taken;
  }

  /**
   * Returns the number of requests of this kind, or of any kind for "", whose folder has this text.
   */
  public long count(String kind, Object folderPart) {
    return requests.entrySet().stream()
        .filter(it -> it.getKey().startsWith(kind) && it.getKey().contains(folderPart.toString()))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  public void resetCounts() {
    requests.clear();
  }

  private void request(String kind, String name, int times) {
    requests.merge(
        kind + " " + name.substring(0, name.lastIndexOf('/') + 1), (long) times, Long::sum);
    elapsedMs += times * latencyMs;
  }

  @Override
  public <T, R> List<R> map(List<T> items, Function<T, R> work) {
    PriorityQueue<Long> freeAtMs =
        new PriorityQueue<>(Collections.nCopies(MAX_IN_FLIGHT, elapsedMs));
    List<R> results = new ArrayList<>();
    for (T item : items) {
      elapsedMs = freeAtMs.remove();
      results.add(work.apply(item));
      freeAtMs.add(elapsedMs);
    }
    elapsedMs = Collections.max(freeAtMs);
    return results;
  }

  @Override
  public void put(String name, List<ByteBuffer> content) {
    request("put", name, 1);
    store.put(name, content);
  }

  @Override
  public ByteBuffer get(String name, long position, int maxBytes) {
    request("get", name, 1);
    return store.get(name, position, maxBytes);
  }

  @Override
  public List<String> list(String folder, String startAfter, int limit) {
    return paged(folder, store.list(folder, startAfter, limit));
  }

  @Override
  public List<String> listFolders(String folder) {
    return paged(folder, store.listFolders(folder));
  }

  private List<String> paged(String folder, List<String> names) {
    request("list", folder, 1 + names.size() / NAMES_PER_PAGE);
    return names;
  }

  @Override
  public void delete(String name) {
    request("delete", name, 1);
    store.delete(name);
  }

  @Override
  public void deleteWithoutHistory(String name) {
    request("delete", name, 1);
    store.deleteWithoutHistory(name);
  }

  @Override
  public String urlOf(String name) {
    return store.urlOf(name);
  }
}
