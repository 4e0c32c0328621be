package io.tidemark.internal.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaScenario;
import java.util.ArrayList;
import java.util.List;

/**
 * Records the effects of a scenario's replicas, including those that the scenario does not execute.
 */
final class ScenarioEffects {
  private final List<ReplicaEffect> effects = new ArrayList<>();

  ScenarioEffects(ReplicaScenario scenario) {
    var interceptor = scenario.effectInterceptor;
    scenario.effectInterceptor =
        (replica, effect) -> {
          effects.add(effect);
          return interceptor.test(replica, effect);
        };
  }

  /** Returns the effects of this type so far, oldest first. */
  <E extends ReplicaEffect> List<E> all(Class<E> type) {
    return effects.stream().filter(type::isInstance).map(type::cast).toList();
  }

  <E extends ReplicaEffect> E last(Class<E> type) {
    List<E> found = all(type);
    assertThat(found).as("effects of type %s", type.getSimpleName()).isNotEmpty();
    return found.get(found.size() - 1);
  }

  /** Returns the response to a request that reads no records, or null while there is none. */
  ReplicaResponse responseTo(long token) {
    return all(ReplicaEffect.Respond.class).stream()
        .filter(effect -> effect.token() == token)
        .map(ReplicaEffect.Respond::response)
        .findFirst()
        .orElse(null);
  }
}
