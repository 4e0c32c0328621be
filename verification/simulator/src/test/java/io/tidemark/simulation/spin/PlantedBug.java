package io.tidemark.simulation.spin;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A mistake in the protocol, as the replacement of one piece of a model's text.
 *
 * @param bounds bounds within which the bug shows, and within which the correct model is checked
 * @param faultyAction the action in Spin's counterexample that the real cores perform differently
 */
record PlantedBug(
    String original, String replacement, ModelParameters bounds, String faultyAction) {
  String plantIn(String model) {
    assertThat(model).as("the text that the bug replaces").containsOnlyOnce(original);
    return model.replace(original, replacement);
  }
}
