package io.tidemark.internal.controller.config;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.metadata.RuntimeSettings;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterSettings;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.security.ClientQuotas;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/**
 * Validates the settings that operators can change at run time, and writes them to the metadata
 * log: replication throttles, client quotas, SCRAM credentials and the pausing of replica moves.
 * Requests are idempotent, so clients can retry them.
 */
public final class SettingsChanges {
  /**
   * The maximum number of stored sets of settings, quotas and credentials, which bounds the size of
   * a metadata snapshot.
   */
  public static final int MAX_OWNERS = 10_000;

  private static final int MAX_NAME_LENGTH = 255;

  private record Rule(String pattern, String allowed) {}

  private static final Rule RATE =
      new Rule("[1-9][0-9]{0,17}|" + Long.MAX_VALUE, "bytes a second, from 1");
  private static final Rule CREDENTIAL =
      new Rule(
          "salt=[\\w+/=]{1,400},stored_key=[\\w+/=]{1,100},server_key=[\\w+/=]{1,100},iterations=[0-9]{4,5}",
          "a SCRAM credential with a salt of at most 300 bytes");

  private SettingsChanges() {}

  /**
   * Sets and removes settings of the broker or user that the request names. If one setting is
   * unknown or invalid, the whole request is rejected.
   */
  public static ControllerResponse alter(AlterSettings request, MetadataBatchBuilder changes) {
    SettingsOwner owner = request.owner();
    if (!isValid(owner)) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "'%.300s' is not a broker's id, or a user's name of 1 to %s characters",
          owner.name(),
          MAX_NAME_LENGTH);
    }
    Map<String, Rule> rules = rulesOf(owner);
    for (Map.Entry<String, String> setting : request.set().entrySet()) {
      Rule rule = rules.get(setting.getKey());
      if (rule == null) {
        return reject(
            ErrorCode.INVALID_REQUEST,
            "%.300s cannot be changed at run time; allowed here: %s",
            setting.getKey(),
            new TreeSet<>(rules.keySet()));
      }
      if (!setting.getValue().matches(rule.pattern())) {
        return reject(
            ErrorCode.INVALID_REQUEST,
            "%s has an invalid value; allowed: %s",
            setting.getKey(),
            rule.allowed());
      }
    }
    RuntimeSettings current = changes.image().settings();
    Map<String, String> values = new HashMap<>(current.of(owner));
    request.reset().forEach(values::remove);
    values.putAll(request.set());
    if (!values.equals(current.of(owner))) {
      if (current.of(owner).isEmpty() && current.all().size() >= MAX_OWNERS) {
        return reject(
            ErrorCode.INVALID_REQUEST,
            "a cluster can store at most %s sets of settings, quotas and credentials; remove some",
            MAX_OWNERS);
      }
      changes.add(new MetadataRecord.SettingsChanged(owner, values));
    }
    return new ControllerResponse.Done(ErrorCode.NONE);
  }

  private static boolean isValid(SettingsOwner owner) {
    return switch (owner.kind()) {
      case BROKER -> owner.name().matches("|0|[1-9][0-9]{0,9}");
      case QUOTA -> owner.name().length() <= MAX_NAME_LENGTH;
      case SCRAM -> !owner.name().isEmpty() && owner.name().length() <= MAX_NAME_LENGTH;
    };
  }

  private static Map<String, Rule> rulesOf(SettingsOwner owner) {
    Map<String, Rule> rules =
        new HashMap<>(
            switch (owner.kind()) {
              case BROKER ->
                  Map.of(RuntimeSettings.LEADER_RATE, RATE, RuntimeSettings.FOLLOWER_RATE, RATE);
              case QUOTA -> Map.of(ClientQuotas.BYTES_IN, RATE, ClientQuotas.BYTES_OUT, RATE);
              case SCRAM -> Map.of("SCRAM-SHA-256", CREDENTIAL, "SCRAM-SHA-512", CREDENTIAL);
            });
    if (owner.equals(SettingsOwner.ALL_BROKERS)) {
      rules.put(AlterSettings.MOVES_PAUSED, new Rule("true|false", "true, false"));
    }
    return rules;
  }
}
