package io.tidemark.internal.coordinator;

import io.tidemark.internal.record.ProducerIds;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Prevents one principal (an authenticated user) from using up all the consumer groups or
 * transactional IDs that a coordinator can hold. A principal may use half of the capacity that the
 * others leave. For example, with a limit of 10,000 groups, of which others use 2,000, it can
 * create 4,000. Requests without a principal, such as the application's own, may use all of the
 * capacity.
 */
public final class PrincipalLimits {
  private final Map<String, Integer> principals = new HashMap<>();
  private final Map<Integer, Integer> counts = new HashMap<>();

  /** Charges a group ID or transactional ID to this principal instead of its previous owner. */
  public void put(String id, int principal) {
    remove(id);
    if (principal != ProducerIds.NO_PRINCIPAL) {
      principals.put(id, principal);
      counts.merge(principal, 1, Integer::sum);
    }
  }

  public void remove(String id) {
    Integer principal = principals.remove(id);
    if (principal != null) {
      counts.computeIfPresent(principal, (key, count) -> count == 1 ? null : count - 1);
    }
  }

  public void retain(Set<String> ids) {
    principals.keySet().stream().filter(id -> !ids.contains(id)).toList().forEach(this::remove);
  }

  public int principalOf(String id) {
    return principals.getOrDefault(id, ProducerIds.NO_PRINCIPAL);
  }

  /**
   * Returns how many IDs the principal holds. IDs without a principal are not counted, so the
   * application itself may use the whole capacity.
   */
  public int countOf(int principal) {
    return counts.getOrDefault(principal, 0);
  }

  /**
   * Returns whether the principal may create another group or transactional ID.
   *
   * @param freeCapacity how many more IDs the coordinator can hold in total
   */
  public boolean hasRoom(int principal, int freeCapacity) {
    return countOf(principal) < freeCapacity;
  }

  /**
   * Returns the usage from 0 to 1. At 1, the principal that uses the most has reached its limit.
   */
  public double usedRatio(int used, int max) {
    int maxPerPrincipal = counts.values().stream().reduce(0, Math::max);
    return Math.min(1, (double) (used + maxPerPrincipal) / max);
  }
}
