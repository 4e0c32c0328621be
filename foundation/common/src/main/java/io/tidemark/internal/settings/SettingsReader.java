package io.tidemark.internal.settings;

import static java.util.stream.Collectors.joining;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads values from the HOCON configuration and checks their types and ranges, so that every
 * invalid setting produces the same kind of error, with its path, its value and the allowed values.
 */
public final class SettingsReader {
  private static final Pattern UNKNOWN_UNIT = Pattern.compile("Could not parse \\S+ unit .*");

  private final Config config;

  public SettingsReader(Config config) {
    this.config = config;
  }

  /** Reads a string. An error does not quote the value, because it may be a secret. */
  public String getString(String path) {
    try {
      return config.getString(path);
    } catch (ConfigException.Missing e) {
      return fail(path, "nothing", "a text");
    } catch (ConfigException.WrongType e) {
      return fail(path, "a list or an object", "a text");
    }
  }

  public boolean isOn(String path) {
    return read(path, "on, off", () -> config.getBoolean(path));
  }

  /**
   * Reads a list of strings, which must not be empty.
   *
   * @param allowed describes the allowed values in the error message
   */
  public List<String> getNonEmptyStringList(String path, String allowed) {
    List<String> values = getStringList(path, allowed);
    return values.isEmpty() ? fail(path, "[]", allowed) : values;
  }

  /** Reads a list of strings, which may be empty. */
  public List<String> getStringList(String path, String allowed) {
    return read(path, allowed, () -> config.getStringList(path));
  }

  /** Reads a list of user names with their secrets, which an error must not quote. */
  public List<String> getCredentials(String path) {
    try {
      return config.getStringList(path);
    } catch (ConfigException e) {
      return fail(path, "not a list of strings", "a list of \"name:secret\"");
    }
  }

  public List<? extends Config> getConfigList(String path, String allowed) {
    return read(path, allowed, () -> config.getConfigList(path));
  }

  /**
   * Checks that a setting names an existing class, without the cost of loading that class.
   *
   * @param classLoader the application's class loader; Tidemark's own is searched too
   * @param keywords the values that are allowed instead of a class name
   */
  public void checkClass(String path, ClassLoader classLoader, String... keywords) {
    String name = getString(path);
    String file = name.replace('.', '/') + ".class";
    if (!List.of(keywords).contains(name)
        && classLoader.getResource(file) == null
        && SettingsReader.class.getClassLoader().getResource(file) == null) {
      String alternatives = Stream.of(keywords).map(it -> ", or \"" + it + "\"").collect(joining());
      fail(path, name, "the name of a class on the class path" + alternatives);
    }
  }

  /** Returns whether the value is a library's default, which the application has not replaced. */
  public boolean isFromReferenceConf(String path) {
    return config.hasPath(path)
        && "reference.conf".equals(config.getValue(path).origin().resource());
  }

  /** Reads all settings below a path as strings, keyed by their relative paths. */
  public Map<String, String> getStringMap(String path) {
    Map<String, String> values = new HashMap<>();
    config
        .getConfig(path)
        .entrySet()
        .forEach(entry -> values.put(entry.getKey(), entry.getValue().unwrapped().toString()));
    return values;
  }

  public String getOneOf(String path, List<String> allowed) {
    String value = getString(path);
    return allowed.contains(value)
        ? value
        : fail(path, value, "one of " + String.join(", ", allowed));
  }

  public int getInt(String path, int min, int max) {
    String allowed = min + " to " + max;
    long value = read(path, allowed, () -> config.getLong(path));
    return value < min || value > max ? fail(path, value, allowed) : (int) value;
  }

  public long getBytes(String path, long min, long max) {
    String allowed = min + " to " + max + " bytes";
    long value = read(path, allowed, () -> config.getBytes(path));
    return value < min || value > max ? fail(path, value, allowed) : value;
  }

  public long getMillis(String path, Duration min, Duration max) {
    String allowed = min.toMillis() + " ms to " + max.toMillis() + " ms";
    Duration value = read(path, allowed, () -> config.getDuration(path));
    boolean isOutOfRange = value.compareTo(min) < 0 || value.compareTo(max) > 0;
    return isOutOfRange ? fail(path, value.toMillis() + " ms", allowed) : value.toMillis();
  }

  /**
   * Calls the getter, and turns a missing or mistyped setting into an error that names the allowed
   * values.
   */
  private <T> T read(String path, String allowed, Supplier<T> getter) {
    try {
      return getter.get();
    } catch (ConfigException.Missing e) {
      return fail(path, "nothing", allowed);
    } catch (ConfigException e) {
      return fail(path, config.getValue(path).unwrapped(), allowed + describeUnknownUnit(e));
    }
  }

  /**
   * Returns the parser's complaint about a unit, or else an empty string. Without it, a value such
   * as {@code 1 min} would seem to be rejected for its size.
   */
  private static String describeUnknownUnit(ConfigException failure) {
    Matcher complaint = UNKNOWN_UNIT.matcher(failure.toString());
    return complaint.find() ? ". " + complaint.group() : "";
  }

  /**
   * Rejects a setting's value by throwing an exception. The return type only lets callers use this
   * method in an expression.
   *
   * @throws IllegalArgumentException with the path, the value and the allowed values
   */
  @SuppressWarnings("TypeParameterUnusedInFormals") // It never returns.
  public <T> T fail(String path, Object value, String allowed) {
    throw new IllegalArgumentException(path + " is " + value + "; allowed: " + allowed);
  }
}
