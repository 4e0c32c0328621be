package io.tidemark.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;

/**
 * What an operator changes in the StatefulSet's pod template. Any change starts a rolling update.
 *
 * @param variables the container's list {@code env}, as in a manifest
 * @param restarts how often {@code kubectl rollout restart} has run
 */
record PodTemplate(Image image, JsonNode variables, boolean hasSidecar, int restarts) {
  PodTemplate withImage(Image newImage) {
    return new PodTemplate(newImage, variables, hasSidecar, restarts);
  }

  PodTemplate withVariables(JsonNode newVariables) {
    return new PodTemplate(image, newVariables, hasSidecar, restarts);
  }

  /** Adds an environment variable, unless the template already has it with this value. */
  PodTemplate plusVariable(String name, Object value) {
    ArrayNode extended = variables.deepCopy();
    JsonNode added = extended.addObject().put("name", name).put("value", value.toString());
    return Manifests.elements(variables).anyMatch(added::equals) ? this : withVariables(extended);
  }

  PodTemplate withSidecar(boolean injected) {
    return new PodTemplate(image, variables, injected, restarts);
  }

  PodTemplate restarted() {
    return new PodTemplate(image, variables, hasSidecar, restarts + 1);
  }
}
