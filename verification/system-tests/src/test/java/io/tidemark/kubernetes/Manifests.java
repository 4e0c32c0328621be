package io.tidemark.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.ShellScript;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** The objects in the example's YAML files. */
final class Manifests {
  /** The namespace in which the guide applies the files. */
  static final String NAMESPACE = "tickets";

  private static final String YAML_TO_JSON =
      """
      /usr/bin/python3 -c 'import json, sys, yaml
      print(json.dumps(list(yaml.safe_load_all(sys.argv[1]))))' "$1"
      """;

  private final List<JsonNode> objects = new ArrayList<>();

  Manifests(String... files) throws IOException {
    for (String file : files) {
      parse(ProjectTree.read("distribution/kubernetes/" + file)).forEach(objects::add);
    }
  }

  /** Returns an array with the objects of a YAML text. */
  static JsonNode parse(String yaml) throws IOException {
    return new ObjectMapper().readTree(ShellScript.run(YAML_TO_JSON, yaml));
  }

  static Stream<JsonNode> elements(JsonNode array) {
    return StreamSupport.stream(array.spliterator(), false);
  }

  /** Returns the element of a list, such as a list of ports, that has the given name. */
  static JsonNode named(JsonNode array, String name) {
    return elements(array)
        .filter(element -> element.path("name").asText().equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("There is no " + name + " in " + array));
  }

  /** Returns the field {@code spec} of an object. */
  JsonNode spec(String kind, String name) {
    return objects.stream()
        .filter(object -> object.path("kind").asText().equals(kind))
        .filter(object -> object.at("/metadata/name").asText().equals(name))
        .findFirst()
        .orElseThrow(() -> new AssertionError("The manifests have no " + kind + " " + name))
        .required("spec");
  }

  JsonNode statefulSet() {
    return spec("StatefulSet", "tickets");
  }

  JsonNode pod() {
    return statefulSet().requiredAt("/template/spec");
  }

  JsonNode container() {
    return pod().requiredAt("/containers/0");
  }

  /** Returns the number of one of the container's ports, given its number or its name. */
  int port(JsonNode numberOrName) {
    if (numberOrName.isInt()) {
      return numberOrName.asInt();
    }
    return named(container().path("ports"), numberOrName.asText()).path("containerPort").asInt();
  }

  /** Returns the container's port to which the service sends the users' requests. */
  int userPort() {
    return port(spec("Service", "tickets").requiredAt("/ports/0/targetPort"));
  }

  /** Returns the port that Prometheus scrapes. */
  int metricsPort() {
    return statefulSet().requiredAt("/template/metadata/annotations/prometheus.io~1port").asInt();
  }

  /** Returns the full host name that the headless service gives to a pod. */
  String hostNameOf(String pod) {
    return "%s.%s.%s.svc.cluster.local".formatted(pod, headlessServiceName(), NAMESPACE);
  }

  boolean publishesUnreadyPods() {
    return spec("Service", headlessServiceName()).path("publishNotReadyAddresses").asBoolean();
  }

  private String headlessServiceName() {
    return statefulSet().required("serviceName").asText();
  }
}
