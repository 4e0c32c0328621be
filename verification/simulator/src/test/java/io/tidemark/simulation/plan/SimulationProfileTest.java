package io.tidemark.simulation.plan;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.simulation.engine.SeededRandom;
import org.junit.jupiter.api.Test;

class SimulationProfileTest {
  @Test
  void ci_simulates_fresh_seeds_of_every_profile_that_is_not_scripted() {
    assertThat(SimulationProfile.values())
        .filteredOn(it -> it.seedsInCi() <= 0)
        .allMatch(it -> it.mix(new SeededRandom(1)).has(SimulationFeature.SCRIPTED), "is scripted");
  }
}
