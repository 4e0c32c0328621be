package io.tidemark.security;

import com.typesafe.config.Config;
import io.tidemark.settings.SettingsReader;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The quotas of a broker's clients, from {@code tidemark.security.quotas}. Thread-safe. */
public final class Quotas {
  private static final String PATH = "tidemark.security.quotas";
  private static final String PRINCIPAL = "principal";

  /** Further principals share one quota, so that the memory is bounded. */
  private static final int MAX_PRINCIPALS = 100_000;

  private final Quota.Rates usual;
  private final Map<String, Quota> quotas = new ConcurrentHashMap<>();

  /**
   * @throws IllegalArgumentException with the path, the value and the allowed values
   */
  public Quotas(Config config) {
    this.usual = rates(new SettingsReader(config), PATH);
    Config defaults = config.getConfig(PATH);
    String path = PATH + ".overrides";
    for (Config override : config.getConfigList(path)) {
      SettingsReader read = new SettingsReader(override.withFallback(defaults).atPath(path));
      if (!defaults.root().keySet().containsAll(override.withoutPath(PRINCIPAL).root().keySet())) {
        read.fail(path, override.root().keySet(), "principal, bytes-in, bytes-out, requests");
      }
      quotas.put(
          SecuritySettings.principal(read, path, read.text(path + "." + PRINCIPAL)),
          new Quota(rates(read, path), System.nanoTime()));
    }
  }

  private static Quota.Rates rates(SettingsReader read, String path) {
    return new Quota.Rates(
        read.bytes(path + ".bytes-in", 0, 1L << 40),
        read.bytes(path + ".bytes-out", 0, 1L << 40),
        read.number(path + ".requests", 0, 100_000_000));
  }

  /**
   * @param principal with {@code User:}
   */
  public Quota of(String principal) {
    Quota known = quotas.get(principal);
    return known != null
        ? known
        : quotas.computeIfAbsent(
            quotas.size() < MAX_PRINCIPALS ? principal : "",
            it -> new Quota(usual, System.nanoTime()));
  }
}
