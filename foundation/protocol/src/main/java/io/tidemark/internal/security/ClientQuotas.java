package io.tidemark.internal.security;

import com.typesafe.config.Config;
import io.tidemark.common.Acl;
import io.tidemark.internal.settings.SettingsReader;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps the {@link PrincipalQuota} of each client principal on a broker. This class is thread-safe.
 *
 * <p>Rates come from {@code tidemark.security.quotas} and from changes at run time. A rate for a
 * specific user takes precedence over the default. At each of these two levels, a rate that was set
 * at run time takes precedence over the configuration.
 */
public final class ClientQuotas {
  /** Kafka's names of the quotas that can change at run time. */
  public static final String BYTES_IN = "producer_byte_rate";

  public static final String BYTES_OUT = "consumer_byte_rate";

  private static final String PATH = "tidemark.security.quotas";
  private static final String PRINCIPAL = "principal";

  /** Further principals share one quota, so that the memory is bounded. */
  private static final int MAX_PRINCIPALS = 100_000;

  private final PrincipalQuota.Rates defaultRates;
  private final Map<String, PrincipalQuota> quotas = new ConcurrentHashMap<>();

  /**
   * The byte rates from the configuration, by user and by Kafka's name for the rate. The empty user
   * name holds the defaults.
   */
  private final Map<String, Map<String, Long>> configuredByteRates = new HashMap<>();

  private final Map<String, Long> configuredRequestRates = new HashMap<>();
  private Map<String, Map<String, String>> dynamicRates = Map.of();

  /**
   * Reads the default quota and the overrides for individual principals from the configuration.
   *
   * @throws IllegalArgumentException if a setting is invalid
   */
  public ClientQuotas(Config config) {
    this.defaultRates = readRates(new SettingsReader(config), PATH);
    configuredByteRates.put("", byteRatesOf(defaultRates));
    Config defaults = config.getConfig(PATH);
    String path = PATH + ".overrides";
    for (Config override :
        new SettingsReader(config).getConfigList(path, "a list of blocks, each with a principal")) {
      SettingsReader reader = new SettingsReader(override.withFallback(defaults).atPath(path));
      if (!defaults.root().keySet().containsAll(override.withoutPath(PRINCIPAL).root().keySet())) {
        reader.fail(path, override.root().keySet(), "principal, bytes-in, bytes-out, requests");
      }
      String principal =
          SecuritySettings.requirePrincipal(reader, path, reader.getString(path + "." + PRINCIPAL));
      PrincipalQuota.Rates rates = readRates(reader, path);
      Map<String, Long> overriddenRates = new HashMap<>(byteRatesOf(rates));
      overriddenRates
          .keySet()
          .removeIf(name -> !override.hasPath(name.equals(BYTES_IN) ? "bytes-in" : "bytes-out"));
      configuredByteRates.put(userOf(principal), overriddenRates);
      configuredRequestRates.put(userOf(principal), rates.requests());
      quotaOf(principal);
    }
  }

  private static PrincipalQuota.Rates readRates(SettingsReader reader, String path) {
    return new PrincipalQuota.Rates(
        reader.getBytes(path + ".bytes-in", 0, 1L << 40),
        reader.getBytes(path + ".bytes-out", 0, 1L << 40),
        reader.getInt(path + ".requests", 0, 100_000_000));
  }

  private static Map<String, Long> byteRatesOf(PrincipalQuota.Rates rates) {
    return Map.of(BYTES_IN, rates.bytesIn(), BYTES_OUT, rates.bytesOut());
  }

  private static String userOf(String principal) {
    return principal.startsWith(Acl.USER) ? principal.substring(Acl.USER.length()) : "";
  }

  /**
   * Returns the principal's quota, which is created on first use.
   *
   * @param principal the principal's name, including the prefix {@code User:}
   */
  public PrincipalQuota quotaOf(String principal) {
    PrincipalQuota existing = quotas.get(principal);
    return existing != null ? existing : createQuota(principal);
  }

  private synchronized PrincipalQuota createQuota(String principal) {
    return quotas.computeIfAbsent(
        quotas.size() < MAX_PRINCIPALS ? principal : "",
        it -> new PrincipalQuota(ratesOf(userOf(it)), System.nanoTime()));
  }

  /**
   * Applies the rates that were set at run time.
   *
   * @param rates all such rates, by user and quota name. The empty user name holds the defaults
   */
  public synchronized void setDynamicRates(Map<String, Map<String, String>> rates) {
    if (!rates.equals(dynamicRates)) {
      dynamicRates = rates;
      long now = System.nanoTime();
      quotas.forEach((principal, quota) -> quota.updateByteRates(ratesOf(userOf(principal)), now));
    }
  }

  private PrincipalQuota.Rates ratesOf(String user) {
    return new PrincipalQuota.Rates(
        rateOf(user, BYTES_IN),
        rateOf(user, BYTES_OUT),
        configuredRequestRates.getOrDefault(user, defaultRates.requests()));
  }

  /** Returns a user's effective value of the named byte rate, where 0 means no limit. */
  private long rateOf(String user, String name) {
    String dynamicRate = dynamicRates.getOrDefault(user, Map.of()).get(name);
    Long userRate =
        dynamicRate != null
            ? Long.valueOf(dynamicRate)
            : configuredByteRates.getOrDefault(user, Map.of()).get(name);
    if (userRate != null) {
      return userRate;
    }
    return user.isEmpty() ? 0 : rateOf("", name);
  }
}
