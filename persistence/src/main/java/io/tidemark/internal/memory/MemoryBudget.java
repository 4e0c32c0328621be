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
 * Tidemark's share of a node's heap, in bytes. It only counts: the holder of a {@link
 * MemoryAccount} asks before it takes more, and then evicts, waits or refuses. Thread-safe.
 */
public final class MemoryBudget {
  private static final int RESIDENT_PERCENT = 60;

  /** What one owner holds of one pool. */
  private static final class Share {
    private final AtomicLong bytes = new AtomicLong();
    private final Set<MemoryAccount> accounts = new HashSet<>();
  }

  private record ShareId(String pool, String owner) {}

  private final long total;

  private final Map<MemoryCategory, MemoryPool> pools = new EnumMap<>(MemoryCategory.class);
  private final Map<MemoryCategory, MemoryPool> parts = new EnumMap<>(MemoryCategory.class);
  private final Map<ShareId, Share> shares = new HashMap<>();

  public MemoryBudget(long total) {
    this.total = total;
    long most = total * RESIDENT_PERCENT / 100;
    MemoryPool resident = new MemoryPool(() -> most);
    for (MemoryCategory use : MemoryCategory.values()) {
      LongSupplier ofRest =
          () -> (total - Math.min(most, resident.used().get())) * use.percent / 100;
      pools.put(use, use.isResident() ? resident : new MemoryPool(ofRest));
      if (use.percentOfPool() < 100) {
        parts.put(use, new MemoryPool(() -> most * use.percentOfPool() / 100));
      }
    }
  }

  /** For tests and tools. */
  public static MemoryBudget unlimited() {
    return new MemoryBudget(1L << 50);
  }

  /**
   * @param owner a topic or a part of the node
   */
  public synchronized MemoryAccount open(MemoryCategory use, String owner) {
    Share share = shares.computeIfAbsent(new ShareId(use.pool(), owner), it -> new Share());
    MemoryAccount account =
        new MemoryAccount(use, owner, share.bytes, pools.get(use), parts.get(use), this::closed);
    share.accounts.add(account);
    return account;
  }

  private synchronized void closed(MemoryAccount account) {
    shares.computeIfPresent(
        new ShareId(account.use.pool(), account.owner),
        (id, share) -> share.accounts.remove(account) && share.accounts.isEmpty() ? null : share);
  }

  public long total() {
    return total;
  }

  /** The limit of this use's pool now. It falls while the resident uses grow. */
  public long limit(MemoryCategory use) {
    return pools.get(use).limit().getAsLong();
  }

  /** What this use's pool holds. */
  public long used(MemoryCategory use) {
    return pools.get(use).used().get();
  }

  /** The bytes of each owner for this use. */
  public synchronized Map<String, Long> byOwner(MemoryCategory use) {
    Map<String, Long> all = new TreeMap<>();
    shares.values().stream()
        .flatMap(it -> it.accounts.stream())
        .filter(it -> it.use == use)
        .forEach(it -> all.merge(it.owner, it.bytes(), Long::sum));
    return all;
  }

  /** Of the resident pool, or of its fullest part. */
  public double residentRatio() {
    return parts.values().stream()
        .mapToDouble(MemoryPool::usedRatio)
        .reduce(pools.get(MemoryCategory.INDEXES).usedRatio(), Math::max);
  }

  /** The highest report of an open account. */
  public synchronized double usedRatio(CapacityLimit limit) {
    return shares.values().stream()
        .flatMap(it -> it.accounts.stream())
        .mapToDouble(it -> it.reported(limit))
        .max()
        .orElse(0);
  }
}
