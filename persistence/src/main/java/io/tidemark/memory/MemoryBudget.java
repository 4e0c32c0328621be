package io.tidemark.memory;

import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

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
  private final AtomicLong resident = new AtomicLong();
  private final Map<MemoryUse, AtomicLong> pools = new EnumMap<>(MemoryUse.class);
  private final Map<ShareId, Share> shares = new HashMap<>();

  public MemoryBudget(long total) {
    this.total = total;
    for (MemoryUse use : MemoryUse.values()) {
      pools.put(use, use.isResident() ? resident : new AtomicLong());
    }
  }

  /** For tests and tools. */
  public static MemoryBudget unlimited() {
    return new MemoryBudget(1L << 50);
  }

  /**
   * @param owner a topic or a part of the node. It is a label of the metric, so there must be few
   */
  public synchronized MemoryAccount open(MemoryUse use, String owner) {
    Share share = shares.computeIfAbsent(new ShareId(use.pool(), owner), it -> new Share());
    MemoryAccount account =
        new MemoryAccount(use, owner, share.bytes, pools.get(use), () -> limit(use), this::closed);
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
  public long limit(MemoryUse use) {
    long most = total * RESIDENT_PERCENT / 100;
    return use.isResident() ? most : (total - Math.min(most, resident.get())) * use.percent / 100;
  }

  /** What this use's pool holds. */
  public long used(MemoryUse use) {
    return pools.get(use).get();
  }

  /** The bytes of each owner for this use. */
  public synchronized Map<String, Long> byOwner(MemoryUse use) {
    Map<String, Long> all = new TreeMap<>();
    shares.values().stream()
        .flatMap(it -> it.accounts.stream())
        .filter(it -> it.use == use)
        .forEach(it -> all.merge(it.owner, it.bytes(), Long::sum));
    return all;
  }
}
