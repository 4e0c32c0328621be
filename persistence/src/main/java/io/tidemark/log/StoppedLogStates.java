package io.tidemark.log;

import akka.actor.AbstractExtensionId;
import akka.actor.ClassicActorSystemProvider;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * The states of logs whose actors have stopped. The storage saves them as snapshots when it closes,
 * so that the next start has no events to replay.
 */
public final class StoppedLogStates implements Extension {
  private static final class Id extends AbstractExtensionId<StoppedLogStates> {
    private static final Id INSTANCE = new Id();

    @Override
    public StoppedLogStates createExtension(ExtendedActorSystem system) {
      return new StoppedLogStates();
    }
  }

  private final ConcurrentMap<String, LogState> states = new ConcurrentHashMap<>();

  private StoppedLogStates() {}

  public static StoppedLogStates get(ClassicActorSystemProvider system) {
    return Id.INSTANCE.get(system);
  }

  /** The states by persistence ID. */
  public Map<String, LogState> all() {
    return Map.copyOf(states);
  }

  /** The state no longer describes the log. */
  public void forget(String persistenceId) {
    states.remove(persistenceId);
  }

  void stopped(String persistenceId, LogState state) {
    states.put(persistenceId, state);
  }
}
