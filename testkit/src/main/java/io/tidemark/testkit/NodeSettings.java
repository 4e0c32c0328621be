package io.tidemark.testkit;

import static java.util.Objects.requireNonNull;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import java.util.function.IntFunction;

/**
 * The settings that a test gives. Later ones override earlier ones of the same kind.
 *
 * @param common for all nodes and the client
 * @param ofNode for one node, by its ID
 */
record NodeSettings(Config common, IntFunction<Config> ofNode) {
  static final NodeSettings NONE =
      new NodeSettings(ConfigFactory.empty(), id -> ConfigFactory.empty());

  NodeSettings plus(String settings) {
    return new NodeSettings(parse(settings).withFallback(common), ofNode);
  }

  NodeSettings plus(IntFunction<String> settings) {
    requireNonNull(settings, "settings");
    return new NodeSettings(common, id -> parse(settings.apply(id)).withFallback(ofNode.apply(id)));
  }

  Config of(int id) {
    return ofNode.apply(id).withFallback(common);
  }

  private static Config parse(String settings) {
    return ConfigFactory.parseString(requireNonNull(settings, "settings"));
  }
}
