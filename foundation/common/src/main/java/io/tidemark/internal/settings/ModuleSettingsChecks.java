package io.tidemark.internal.settings;

import com.typesafe.config.Config;
import java.lang.reflect.Constructor;
import java.util.TreeSet;

/**
 * Runs the {@link SettingsCheck}s of all modules on the class path, including the optional modules
 * on which the node does not depend. They are registered in {@code reference.conf} and not with
 * {@code ServiceLoader}, because every build of a single jar for Akka already merges those files,
 * whereas it may silently keep only one module's service file.
 */
public final class ModuleSettingsChecks {
  private static final String REGISTRY = "tidemark.settings-checks";

  private ModuleSettingsChecks() {}

  /** Calls {@link SettingsCheck#validate} on each registered check, in the order of their names. */
  public static void run(Config config, ClassLoader classLoader) {
    SettingsReader reader = new SettingsReader(config);
    for (String name : new TreeSet<>(config.getObject(REGISTRY).keySet())) {
      instantiateCheck(reader, REGISTRY + "." + name).validate(config, classLoader);
    }
  }

  private static SettingsCheck instantiateCheck(SettingsReader reader, String path) {
    String className = reader.getString(path);
    try {
      Constructor<? extends SettingsCheck> constructor =
          Class.forName(className).asSubclass(SettingsCheck.class).getDeclaredConstructor();
      constructor.setAccessible(true);
      return constructor.newInstance();
    } catch (ReflectiveOperationException | ClassCastException e) {
      return reader.fail(
          path, className, "the default, whose class must be on the class path (" + e + ")");
    }
  }
}
