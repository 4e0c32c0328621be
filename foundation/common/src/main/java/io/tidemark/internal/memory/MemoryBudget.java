package io.tidemark.internal.memory;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/**
 * Divides the heap that Tidemark may use on a node ({@code tidemark.memory}) among its components,
 * so that load cannot exhaust the JVM that it shares with the application. Resident data, such as
 * indexes that cannot be evicted, may take up to 60%. Caches and buffers get fixed percentages of
 * whatever that data leaves ({@link MemoryCategory}).
 *
 * <p>The budget only does the accounting. A component asks its {@link MemoryAccount} before
 * allocating, and evicts, waits or rejects the request if there is no room. This class is
 * thread-safe.
 */
public final class MemoryBudget {
  private static final int RESIDENT_PERCENT = 60;

  /** What one owner holds of one pool. */
  private static final class Share {
    private final AtomicLong bytes = new AtomicLong();
    private final Set<MemoryAccount> accounts = new HashSet<>();
  }

  private record ShareId(String pool, String owner) {}

  private final long totalBytes;

  private final Map<MemoryCategory, MemoryPool> pools = new EnumMap<>(MemoryCategory.class);
  private final Map<MemoryCategory, MemoryPool> categoryPools = new EnumMap<>(MemoryCategory.class);
  private final Map<ShareId, Share> shares = new HashMap<>();

  public MemoryBudget(long totalBytes) {
    this.totalBytes = totalBytes;
    long residentLimit = totalBytes * RESIDENT_PERCENT / 100;
    MemoryPool resident = new MemoryPool(() -> residentLimit);
    for (MemoryCategory category : MemoryCategory.values()) {
      LongSupplier nonResidentLimit =
          () ->
              (totalBytes - Math.min(residentLimit, resident.usedBytes().get()))
                  * category.percent
                  / 100;
      pools.put(category, category.isResident() ? resident : new MemoryPool(nonResidentLimit));
      if (category.percentOfPool() < 100) {
        categoryPools.put(
            category, new MemoryPool(() -> residentLimit * category.percentOfPool() / 100));
      }
    }
  }

  /** Returns a budget that is practically unlimited, for tests and tools. */
  public static MemoryBudget unlimited() {
    return new MemoryBudget(1L << 50);
  }

  /**
   * Opens an empty account in the category's pool. The caller must close it to release its bytes.
   *
   * @param owner the topic or the part of the node whose share of the pool the account counts
   *     towards
   */
  public synchronized MemoryAccount open(MemoryCategory category, String owner) {
    Share share =
        shares.computeIfAbsent(new ShareId(category.poolName(), owner), it -> new Share());
    MemoryAccount account =
        new MemoryAccount(
            category,
            owner,
            share.bytes,
            poolOf(category),
            categoryPools.get(category),
            this::removeAccount);
    share.accounts.add(account);
    return account;
  }

  private synchronized void removeAccount(MemoryAccount account) {
    ShareId id = new ShareId(account.category.poolName(), account.owner);
    Share share = shares.get(id);
    if (share != null && share.accounts.remove(account) && share.accounts.isEmpty()) {
      shares.remove(id);
    }
  }

  public long totalBytes() {
    return totalBytes;
  }

  /**
   * Returns the limit of this category's pool in bytes. For caches and buffers, it falls as the
   * resident data grows.
   */
  public long limit(MemoryCategory category) {
    return poolOf(category).limit().getAsLong();
  }

  /** Returns the bytes in use in this category's pool. */
  public long usedBytes(MemoryCategory category) {
    return poolOf(category).usedBytes().get();
  }

  /** Returns the bytes that each owner uses in this category. */
  public synchronized Map<String, Long> usedBytesByOwner(MemoryCategory category) {
    Map<String, Long> bytesByOwner = new TreeMap<>();
    shares.values().stream()
        .flatMap(share -> share.accounts.stream())
        .filter(account -> account.category == category)
        .forEach(account -> bytesByOwner.merge(account.owner, account.bytes(), Long::sum));
    return bytesByOwner;
  }

  /**
   * Returns the used fraction of the resident pool or, if higher, of a category's own limit within
   * it.
   */
  public double residentRatio() {
    return categoryPools.values().stream()
        .mapToDouble(MemoryPool::usedRatio)
        .reduce(poolOf(MemoryCategory.INDEXES).usedRatio(), Math::max);
  }

  /** Returns the highest fraction of this limit that any open account reports as used. */
  public synchronized double usedRatio(CapacityLimit limit) {
    return shares.values().stream()
        .flatMap(share -> share.accounts.stream())
        .mapToDouble(account -> account.reportedRatio(limit))
        .max()
        .orElse(0);
  }

  private MemoryPool poolOf(MemoryCategory category) {
    MemoryPool pool = pools.get(category);
    if (pool == null) {
      throw new IllegalStateException(
          "every category must have a pool, but " + category + " has none");
    }
    return pool;
  }
}
