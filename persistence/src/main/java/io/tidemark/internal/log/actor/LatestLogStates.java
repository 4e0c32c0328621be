package io.tidemark.internal.log.actor;

import akka.actor.AbstractExtensionId;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.Extension;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.log.LogState;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * An Akka extension that remembers the latest {@link LogState} of each replica on this node, even
 * after the log's actor has stopped. At shutdown, the states are saved as snapshots so that the
 * next start has no events to replay. A repair uses them to find out which records a damaged file
 * contained.
 */
public final class LatestLogStates implements Extension {
  private static final AbstractExtensionId<LatestLogStates> ID =
      ExtensionIds.classic(system -> new LatestLogStates());

  private final ConcurrentMap<String, LogState> states = new ConcurrentHashMap<>();

  private LatestLogStates() {}

  public static LatestLogStates get(ClassicActorSystemProvider system) {
    return ID.get(system);
  }

  /** Returns the latest states of all logs by persistence ID. */
  public Map<String, LogState> all() {
    return Map.copyOf(states);
  }

  /** Drops the state of a log that has been deleted or quarantined. */
  public void forget(String persistenceId) {
    states.remove(persistenceId);
  }

  /** Returns the latest state, or {@link LogState#EMPTY} if the log has not been recovered yet. */
  public LogState stateOf(String persistenceId) {
    return states.getOrDefault(persistenceId, LogState.EMPTY);
  }

  /** Stores the state unless a newer one is known, as it may be after a failed recovery. */
  public void update(String persistenceId, LogState state) {
    states.merge(
        persistenceId,
        state,
        (existing, candidate) ->
            existing.sequenceNr() > candidate.sequenceNr() ? existing : candidate);
  }
}
