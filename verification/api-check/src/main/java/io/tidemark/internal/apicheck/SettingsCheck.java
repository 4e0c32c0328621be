package io.tidemark.internal.apicheck;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigParseOptions;
import com.typesafe.config.ConfigResolveOptions;
import com.typesafe.config.ConfigResolver;
import com.typesafe.config.ConfigUtil;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueFactory;
import io.tidemark.internal.metadata.TopicConfig;
import io.tidemark.internal.settings.SettingNameValidator;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.jar.JarEntry;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Checks the names in an application's configuration, which no compiler sees: settings, plugin IDs,
 * includes and topic settings. It asks the same validators as a node, so the current build must be
 * on this JVM's class path.
 */
final class SettingsCheck {
  /** Matches a row in the reference of settings, which also lists those without a default. */
  private static final Pattern DOCUMENTED_SETTING =
      Pattern.compile("(?m)^\\| `(tidemark(\\.[a-z0-9-]+)+)` \\|");

  /** Matches the setting that makes its block a plugin, a lease, a dispatcher or a mailbox. */
  private static final Pattern PLUGIN_CLASS =
      Pattern.compile("\\.(class|lease-class|type|mailbox-type)$");

  private static final ClassLoader CURRENT = SettingsCheck.class.getClassLoader();

  private final ClassLoader releasedLoader;
  private final String settingsPage;
  private final Set<String> includes = new TreeSet<>();

  /** The HOCON texts of the guides and examples, by their names in the list of accepted breaks. */
  private final Map<String, String> configurations = new TreeMap<>();

  SettingsCheck(Build released, ClassLoader releasedLoader, ReleasedTexts texts)
      throws IOException {
    this.releasedLoader = releasedLoader;
    this.settingsPage =
        Files.readString(released.sources().resolve("docs/reference/configuration.md"));
    for (Path path : released.jars()) {
      try (JarFile jar = new JarFile(path.toFile())) {
        jar.stream()
            .map(JarEntry::getName)
            .filter(name -> name.endsWith(".conf") && !name.equals("reference.conf"))
            .forEach(includes::add);
      }
    }
    for (var block : texts.codeBlocks("hocon")) {
      configurations.put("snippet " + block.location(), block.code());
    }
    for (var example : texts.examples().entrySet()) {
      if (example.getKey().endsWith(".conf") && example.getKey().contains("/src/main/")) {
        configurations.put("example " + example.getKey(), example.getValue());
      }
    }
  }

  Findings checkIncludes() {
    return checkNames("include", includes, name -> CURRENT.getResource(name) != null);
  }

  Findings checkSettings() {
    Set<String> paths = tidemarkPaths(resolve("", releasedLoader));
    for (String include : includes) {
      paths.addAll(tidemarkPaths(resolve("include \"" + include + "\"", releasedLoader)));
    }
    for (String configuration : configurations.values()) {
      paths.addAll(tidemarkPaths(resolve(configuration, releasedLoader)));
    }
    DOCUMENTED_SETTING.matcher(settingsPage).results().forEach(row -> paths.add(row.group(1)));
    return checkNames("setting", paths, SettingsCheck::isSetting);
  }

  /** A node accepts Akka's settings in a plugin's block even if the plugin itself is gone. */
  Findings checkPluginIds() {
    return checkNames("plugin", pluginIds(releasedLoader), pluginIds(CURRENT)::contains);
  }

  Findings checkTopicSettings() throws ReflectiveOperationException {
    // The public constants of the released class are the names, or sets of names.
    Set<String> names = new TreeSet<>();
    for (Field constant : releasedLoader.loadClass(TopicConfig.class.getName()).getFields()) {
      switch (constant.get(null)) {
        case String name -> names.add(name);
        case Set<?> group -> group.forEach(name -> names.add(name.toString()));
        default -> {}
      }
    }
    return checkNames("topic setting", names, SettingsCheck::isTopicSetting);
  }

  /** Checks that the configurations still find their required includes and substitutions. */
  Findings checkConfigurations() {
    List<Break> breaks = new ArrayList<>();
    for (var configuration : configurations.entrySet()) {
      try {
        resolve(configuration.getValue(), CURRENT);
      } catch (ConfigException e) {
        breaks.add(Break.documented(configuration.getKey(), e.toString()));
      }
    }
    return new Findings("HOCON blocks and files", configurations.size(), breaks);
  }

  private static Findings checkNames(
      String kind, Collection<String> names, Predicate<String> exists) {
    if (exists.test("tidemark.no-such-name")) {
      throw new IllegalStateException("The check no longer recognizes an unknown " + kind);
    }
    List<Break> breaks = new ArrayList<>();
    for (String name : names) {
      if (!exists.test(name)) {
        // A guide can show a path as nested blocks, so only its last key is certain to appear.
        String searchWord =
            name.startsWith("tidemark.") ? ConfigUtil.splitPath(name).getLast() : name;
        breaks.add(
            Break.ofName(kind + " " + name, "This build has no such " + kind + ".", searchWord));
      }
    }
    return new Findings(kind + "s", names.size(), breaks);
  }

  private static boolean isSetting(String path) {
    try {
      SettingNameValidator.check(ConfigFactory.parseMap(Map.of(path, "1")));
      return true;
    } catch (IllegalArgumentException _) {
      return false;
    }
  }

  private static boolean isTopicSetting(String name) {
    String problem = TopicConfig.problemOf(Map.of(name, "1"));
    return problem == null || !problem.startsWith("unknown setting");
  }

  private static List<String> pluginIds(ClassLoader loader) {
    return tidemarkPaths(resolve("", loader)).stream()
        .map(PLUGIN_CLASS::matcher)
        .filter(path -> path.find())
        .map(path -> path.replaceFirst(""))
        .distinct()
        .toList();
  }

  private static Set<String> tidemarkPaths(Config config) {
    Set<String> paths = new TreeSet<>();
    config.withOnlyPath("tidemark").entrySet().forEach(entry -> paths.add(entry.getKey()));
    return paths;
  }

  /** Resolves an application's configuration with the includes and defaults of one build. */
  private static Config resolve(String hocon, ClassLoader loader) {
    return ConfigFactory.parseString(hocon, ConfigParseOptions.defaults().setClassLoader(loader))
        .withFallback(ConfigFactory.parseResources(loader, "reference.conf"))
        .resolve(ConfigResolveOptions.noSystem().appendResolver(new ApplicationVariables()));
  }

  /** Supplies the variables that an application sets itself, such as {@code POD_NAME}. */
  private static final class ApplicationVariables implements ConfigResolver {
    @Override
    public @Nullable ConfigValue lookup(String path) {
      return path.contains(".") ? null : ConfigValueFactory.fromAnyRef("1");
    }

    @Override
    public ConfigResolver withFallback(ConfigResolver fallback) {
      return this;
    }
  }
}
