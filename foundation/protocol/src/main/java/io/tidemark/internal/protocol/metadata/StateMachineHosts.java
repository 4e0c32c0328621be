package io.tidemark.internal.protocol.metadata;

import java.util.List;
import java.util.UUID;

/**
 * The controller's record of which nodes run a state machine type or a replicated journal, and how
 * long their code wants events and idempotency keys to be retained. The longest declared times
 * apply, so that no release deletes data that another release still needs.
 *
 * <p>The record outlives the type's topic. If the type is removed and created again, its revisions
 * (the numbers that order the changes of its state machines) can therefore start above all earlier
 * ones.
 *
 * @param removals how often a topic of this name was removed
 * @param newest the longest retention times that the highest version of the type has ever declared.
 *     They are kept so that neither a rollback nor an outage shortens retention
 * @param hosts the node processes that have started the type, each with its declared times. A
 *     process that has exited stays listed until this record next changes
 */
public record StateMachineHosts(int removals, DeclaredRetention newest, List<Host> hosts) {
  public static final StateMachineHosts NONE =
      new StateMachineHosts(0, DeclaredRetention.NONE, List.of());

  /** The limit on removals of a type. After one more, its revisions would overflow a long. */
  public static final int MAX_REMOVALS = Short.MAX_VALUE;

  private static final int OFFSET_BITS = 48;

  /** A node's process that has started the state machine type or the journal. */
  public record Host(int brokerId, UUID incarnation, DeclaredRetention retention) {
    /**
     * Returns whether an incarnation ID belongs to this host's process. A process that registers
     * again, for example after a long network partition, keeps only the lower 64 bits of its ID.
     */
    public boolean isProcessOf(UUID otherIncarnation) {
      return incarnation.getLeastSignificantBits() == otherIncarnation.getLeastSignificantBits();
    }
  }

  public StateMachineHosts {
    hosts = List.copyOf(hosts);
  }

  /**
   * Returns the effective retention times, which are the longest that a host or the newest version
   * has declared.
   */
  public DeclaredRetention retention() {
    return hosts.stream().map(Host::retention).reduce(newest, DeclaredRetention::max);
  }

  /**
   * Returns the base of this topic's revisions, which lies above all revisions of removed topics of
   * the same name.
   */
  public long firstRevision() {
    return (long) removals << OFFSET_BITS;
  }
}
