package io.tidemark.internal.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigResolveOptions;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Rejects unknown settings below {@code tidemark} at startup, and suggests the closest known name.
 * A name that appears in no {@code reference.conf} is probably a typo, which would otherwise
 * silently leave the default in effect.
 */
public final class SettingNameValidator {
  private static final String ROOT = "tidemark";
  private static final String TOPIC_DEFAULTS = "tidemark.topic-defaults.";

  /** Valid settings that have no default, or whose default is in another module. */
  private static final List<String> PATHS_WITHOUT_DEFAULT =
      List.of("tidemark.broker.id", "tidemark.broker.storage", "tidemark.controller.voters");

  /**
   * Settings that have no effect. They cause only a warning, so that one configuration serves both
   * versions during a rolling upgrade and its rollback.
   */
  private static final List<String> IGNORED_PATHS =
      List.of("tidemark.data-connections", "tidemark.ports.liveness");

  /**
   * Describes configuration blocks, such as those of plugins and dispatchers, that accept the
   * settings of other blocks.
   *
   * @param pathPattern a regular expression for the path prefix of these blocks
   * @param inheritedPrefixes the path prefixes of the blocks whose settings they accept
   */
  private record InheritingBlock(String pathPattern, List<String> inheritedPrefixes) {}

  private static final List<InheritingBlock> INHERITING_BLOCKS =
      List.of(
          new InheritingBlock(
              "tidemark\\.(journal\\.(\"[^\"]*\"|[^.\"]+)|journal-plugin)\\.",
              List.of("tidemark.journal.quorum.", "akka.persistence.journal-plugin-fallback.")),
          new InheritingBlock(
              "tidemark\\.(client-|control-|disk-|entity-|entities\\.journal-)?dispatcher\\.",
              List.of("akka.actor.default-dispatcher.")),
          new InheritingBlock(
              "tidemark\\.entities\\.(journal|snapshot-store|state-store)\\.",
              List.of(
                  "akka.persistence.journal-plugin-fallback.",
                  "akka.persistence.snapshot-store-plugin-fallback.")),
          new InheritingBlock(
              "tidemark\\.(log-)?snapshot-store\\.",
              List.of(
                  "tidemark.snapshot-store.", "akka.persistence.snapshot-store-plugin-fallback.")));

  /** Maps a block of settings to its module, so that an error can name a missing dependency. */
  private static final Map<String, String> MODULES =
      Map.ofEntries(
          Map.entry("tidemark.groups", "tidemark-services"),
          Map.entry("tidemark.backup", "tidemark-backup"),
          Map.entry("tidemark.restore", "tidemark-backup"),
          Map.entry("tidemark.backup-dispatcher", "tidemark-backup"),
          Map.entry("tidemark.restore-dispatcher", "tidemark-backup"),
          Map.entry("tidemark.read-ahead-dispatcher", "tidemark-backup"),
          Map.entry("tidemark.kafka", "tidemark-kafka-protocol"),
          Map.entry("tidemark.management", "tidemark-management"),
          Map.entry("tidemark.entities", "tidemark-entities"),
          Map.entry("tidemark.failover", "tidemark-failover"),
          Map.entry("tidemark.entity-dispatcher", "tidemark-failover"),
          Map.entry("tidemark.lease", "tidemark-machines"),
          Map.entry("tidemark.skip-release-check", "tidemark-machines"),
          Map.entry("tidemark.controller", "tidemark-cluster-config"),
          Map.entry("tidemark.replication", "tidemark-cluster-config"),
          Map.entry("tidemark.security", "tidemark-protocol"),
          Map.entry("tidemark.client", "tidemark-client"),
          Map.entry("tidemark.storage", "tidemark-persistence"));

  private static final String MERGE_HINT =
      "If you build a single jar, let the build merge all files named reference.conf";

  /** Blocks in which the application chooses the names. */
  private static final List<String> USER_DEFINED_BLOCKS =
      List.of("event-adapters.", "event-adapter-bindings.");

  /** A name with this many or more different letters is not suggested as a correction. */
  private static final int SUGGESTION_DISTANCE_LIMIT = 4;

  /**
   * The defaults of all libraries, or null until they are first needed. They are cached because a
   * start checks the settings several times.
   */
  private static @Nullable Config cachedReference;

  private SettingNameValidator() {}

  /**
   * Checks that each path below {@code tidemark} names a known setting. An unknown system property
   * is allowed, because it may be meant for another part of the process, unless it looks like a
   * misspelled setting. A list may be given by the indexes of its elements, as in environment
   * variables.
   *
   * @param config an actor system's whole configuration
   * @throws IllegalArgumentException with each unknown path, and a similar setting if there is one
   */
  public static void check(Config config) {
    Config reference = referenceConfig();
    if (!reference.hasPath("tidemark.memory")) {
      throw new IllegalArgumentException("Tidemark's reference.conf is missing. " + MERGE_HINT);
    }
    Set<String> knownPaths = new HashSet<>(PATHS_WITHOUT_DEFAULT);
    reference.getConfig(ROOT).entrySet().forEach(it -> knownPaths.add(ROOT + "." + it.getKey()));
    Set<String> errors = new TreeSet<>();
    for (var entry : config.getConfig(ROOT).entrySet()) {
      String path = ROOT + "." + entry.getKey();
      boolean isKnown =
          knownPaths.contains(path.replaceFirst("\\.\\d+$", ""))
              || knownPaths.contains(withStoredTopicSettingName(path))
              || IGNORED_PATHS.contains(path)
              || isInheritedSetting(path, reference)
              || (System.getProperty(path) != null && suggestionFor(path, knownPaths).isEmpty());
      if (!isKnown) {
        errors.add(
            describeMissingModule(path, reference)
                .orElseGet(() -> path + " is not a setting" + suggestionFor(path, knownPaths)));
      }
    }
    if (!errors.isEmpty()) {
      throw new IllegalArgumentException(String.join("; ", errors));
    }
  }

  /** Replaces Kafka's name of a topic default, which {@code reference.conf} does not list. */
  private static String withStoredTopicSettingName(String path) {
    if (!path.startsWith(TOPIC_DEFAULTS)) {
      return path;
    }
    String name = path.substring(TOPIC_DEFAULTS.length()).replace("\"", "");
    return TOPIC_DEFAULTS + TopicSettingAliases.storedNameOf(name);
  }

  /** Returns a warning for each setting in the configuration that has no effect. */
  public static List<String> describeIgnoredSettings(Config config) {
    return IGNORED_PATHS.stream()
        .filter(config::hasPath)
        .map(
            it ->
                it
                    + " has no effect, because nodes exchange all messages through tidemark.ports.data. Remove it")
        .toList();
  }

  private static synchronized Config referenceConfig() {
    if (cachedReference == null) {
      // Do not use the thread's class loader, because in some containers it cannot see the
      // libraries. Load the unresolved configuration, because the resolved one includes system
      // properties. Other libraries, such as Play, refer to those, so their settings stay
      // unresolved.
      Config unresolved =
          ConfigFactory.defaultReferenceUnresolved(SettingNameValidator.class.getClassLoader());
      cachedReference =
          unresolved.resolve(ConfigResolveOptions.defaults().setAllowUnresolved(true));
    }
    return cachedReference;
  }

  /**
   * Returns an error message that names the missing dependency, if the path belongs to a module
   * whose defaults are not on the class path.
   */
  private static Optional<String> describeMissingModule(String path, Config reference) {
    return MODULES.keySet().stream()
        .filter(block -> (path + ".").startsWith(block + ".") && !reference.hasPath(block))
        .map(
            block ->
                "The settings of %s need the dependency %s. %s"
                    .formatted(block, MODULES.get(block), MERGE_HINT))
        .findAny();
  }

  /**
   * Returns whether the path is a setting that a plugin or dispatcher inherits from another block,
   * or one whose name the application chooses.
   */
  private static boolean isInheritedSetting(String path, Config reference) {
    for (InheritingBlock inheritingBlock : INHERITING_BLOCKS) {
      String relativePath = path.replaceFirst("^" + inheritingBlock.pathPattern(), "");
      boolean isInBlock = !relativePath.equals(path);
      if (isInBlock && USER_DEFINED_BLOCKS.stream().anyMatch(relativePath::startsWith)) {
        return true;
      }
      if (isInBlock
          && inheritingBlock.inheritedPrefixes().stream()
              .anyMatch(it -> reference.hasPath(it + relativePath))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns a "did you mean" hint with the most similar known setting, or an empty string if none
   * is similar enough.
   */
  private static String suggestionFor(String path, Set<String> knownPaths) {
    String nearest = null;
    int minDistance = SUGGESTION_DISTANCE_LIMIT;
    for (String candidate : knownPaths) {
      int distance = editDistance(path, candidate);
      if (distance < minDistance) {
        minDistance = distance;
        nearest = candidate;
      }
    }
    return nearest == null ? "" : "; did you mean " + nearest + "?";
  }

  /** Returns the edit distance, that is, how many letters must be added, removed or replaced. */
  private static int editDistance(String source, String target) {
    int[] row = new int[target.length() + 1];
    for (int j = 0; j < row.length; j++) {
      row[j] = j;
    }
    for (int i = 1; i <= source.length(); i++) {
      int diagonal = row[0];
      row[0] = i;
      for (int j = 1; j < row.length; j++) {
        int replaced = diagonal + (source.charAt(i - 1) == target.charAt(j - 1) ? 0 : 1);
        diagonal = row[j];
        row[j] = Math.min(replaced, 1 + Math.min(row[j], row[j - 1]));
      }
    }
    return row[target.length()];
  }
}
