package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.pcollections.PMap;
import org.pcollections.TreePMap;

/**
 * The part of the cluster's metadata that holds settings which operators change without a restart,
 * such as replication throttles, client quotas and SCRAM credentials. They are grouped by the
 * broker or user to which they apply, and use Kafka's names where Kafka has the setting.
 */
public record RuntimeSettings(PMap<SettingsOwner, Map<String, String>> all) {
  /** The limit on the bytes per second that a broker sends to out-of-sync replicas. */
  public static final String LEADER_RATE = "leader.replication.throttled.rate";

  /** The limit on the bytes per second that a broker's out-of-sync replicas receive. */
  public static final String FOLLOWER_RATE = "follower.replication.throttled.rate";

  static final RuntimeSettings NONE =
      new RuntimeSettings(
          TreePMap.empty(
              Comparator.comparing(SettingsOwner::kind).thenComparing(SettingsOwner::name)));

  public Map<String, String> of(SettingsOwner owner) {
    return all.getOrDefault(owner, Map.of());
  }

  /**
   * Returns all settings of one kind, such as quotas, keyed by the user name or broker ID to which
   * they apply.
   */
  public Map<String, Map<String, String>> of(SettingsOwner.Kind kind) {
    Map<String, Map<String, String>> byOwnerName = new TreeMap<>();
    all.forEach(
        (owner, values) -> {
          if (owner.kind() == kind) {
            byOwnerName.put(owner.name(), values);
          }
        });
    return byOwnerName;
  }

  /** Returns the throttle rate that is set for this broker, or else the cluster-wide rate. */
  public Optional<Long> throttleRate(int brokerId, String name) {
    return Optional.ofNullable(of(SettingsOwner.broker(brokerId)).get(name))
        .or(() -> Optional.ofNullable(of(SettingsOwner.ALL_BROKERS).get(name)))
        .map(Long::valueOf);
  }

  /** Returns whether an operator has paused the controller's automatic reassignments. */
  public boolean areMovesPaused() {
    return Boolean.parseBoolean(
        of(SettingsOwner.ALL_BROKERS).get(ControllerRequest.AlterSettings.MOVES_PAUSED));
  }

  RuntimeSettings with(SettingsOwner owner, Map<String, String> values) {
    return new RuntimeSettings(values.isEmpty() ? all.minus(owner) : all.plus(owner, values));
  }

  /**
   * Lists the brokers and users that have settings. The values are omitted, because they may
   * contain credentials.
   */
  @Override
  public String toString() {
    return "settings of " + all.keySet();
  }
}
