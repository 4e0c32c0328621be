package io.tidemark.internal.backup.archive;

import io.tidemark.internal.backup.archive.store.ObjectStore;
import io.tidemark.internal.backup.archive.store.ObjectStoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;

/** A store for tests and the simulator. */
public class MemoryStore implements ObjectStore {
  private final NavigableMap<String, byte[]> objects;

  public MemoryStore() {
    this.objects = new ConcurrentSkipListMap<>();
  }

  /** Shares the other store's objects, for a subclass that changes a call. */
  public MemoryStore(MemoryStore other) {
    this.objects = other.objects;
  }

  @Override
  public void put(String name, List<ByteBuffer> content) {
    ByteBuffer all = ByteBuffer.allocate(content.stream().mapToInt(ByteBuffer::remaining).sum());
    content.forEach(it -> all.put(it.duplicate()));
    objects.put(name, all.array());
  }

  /** The stored bytes themselves, so that a test can damage them. */
  public byte[] bytesOf(String name) {
    byte[] bytes = objects.get(name);
    if (bytes == null) {
      throw ObjectStoreException.missing(urlOf(name));
    }
    return bytes;
  }

  @Override
  public ByteBuffer get(String name, long position, int maxBytes) {
    byte[] bytes = bytesOf(name);
    int from = (int) Math.min(position, bytes.length);
    return ByteBuffer.wrap(bytes, from, Math.min(maxBytes, bytes.length - from)).slice();
  }

  @Override
  public List<String> list(String folder, String after, int limit) {
    return objects.tailMap(folder.compareTo(after) > 0 ? folder : after, false).keySet().stream()
        .takeWhile(it -> it.startsWith(folder))
        .limit(limit)
        .toList();
  }

  @Override
  public List<String> listFolders(String folder) {
    return list(folder, "", Integer.MAX_VALUE).stream()
        .map(it -> it.substring(0, it.indexOf('/', folder.length()) + 1))
        .filter(it -> !it.isEmpty())
        .distinct()
        .toList();
  }

  @Override
  public void delete(String name) {
    objects.remove(name);
  }

  @Override
  public String urlOf(String name) {
    return "memory:" + name;
  }
}
