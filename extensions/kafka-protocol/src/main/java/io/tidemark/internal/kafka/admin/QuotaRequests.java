package io.tidemark.internal.kafka.admin;

import com.typesafe.config.Config;
import io.tidemark.common.Acl;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.ControllerGateway;
import io.tidemark.internal.kafka.common.KafkaSettings;
import io.tidemark.internal.kafka.common.SequentialRequests;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.ClientQuotas;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData.ComponentData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntityData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.EntryData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData.ValueData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.AlterClientQuotasResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeClientQuotasRequest;
import org.apache.kafka.common.requests.DescribeClientQuotasResponse;

/**
 * Handles Kafka's DescribeClientQuotas and AlterClientQuotas requests (KIP-546), which manage the
 * byte rates that users may produce and consume. Changes are stored in the cluster metadata, and
 * override {@code tidemark.security.quotas}. Quotas by client ID or IP address are not supported.
 */
public record QuotaRequests(BrokerApi broker, KafkaSettings settings) {
  private static final String QUOTAS_PATH = "tidemark.security.quotas";

  /**
   * Maps Tidemark's quota settings to Kafka's names. The limit on requests per second is omitted,
   * because Kafka has no equivalent.
   */
  private static final Map<String, String> KAFKA_RATE_NAMES =
      Map.of("bytes-in", ClientQuotas.BYTES_IN, "bytes-out", ClientQuotas.BYTES_OUT);

  public void handleDescribeClientQuotas(
      DescribeClientQuotasRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    Config defaults = settings.nodeConfig().getConfig(QUOTAS_PATH);
    Map<String, Map<String, Double>> ratesByUser = new TreeMap<>(Map.of("", ratesIn(defaults)));
    for (Config setting : defaults.getConfigList("overrides")) {
      ratesByUser.put(
          setting.getString("principal").substring(Acl.USER.length()),
          ratesIn(setting.withFallback(defaults)));
    }
    broker
        .image()
        .settings()
        .of(SettingsOwner.Kind.QUOTA)
        .forEach(
            (user, changed) ->
                changed.forEach(
                    (name, rate) ->
                        ratesByUser
                            .computeIfAbsent(user, it -> new TreeMap<>())
                            .put(name, Double.valueOf(rate))));
    List<EntryData> entries = new ArrayList<>();
    ratesByUser.forEach((user, rates) -> entries.add(quotaEntry(user, rates)));
    entries.removeIf(it -> it.values().isEmpty() || !matches(request.data(), it.entity().get(0)));
    respond.accept(
        new DescribeClientQuotasResponse(
            new DescribeClientQuotasResponseData().setErrorMessage(null).setEntries(entries)));
  }

  /** Returns the configured byte rates under Kafka's names, omitting those that are unlimited. */
  private static Map<String, Double> ratesIn(Config config) {
    Map<String, Double> rates = new TreeMap<>();
    KAFKA_RATE_NAMES.forEach(
        (setting, kafkaName) -> rates.put(kafkaName, config.getBytes(setting).doubleValue()));
    rates.values().removeIf(rate -> rate == 0);
    return rates;
  }

  /**
   * Builds the response entry for one user's quota.
   *
   * @param user the user's name, or empty for the default quota
   */
  private static EntryData quotaEntry(String user, Map<String, Double> rates) {
    var entry = new EntryData();
    entry
        .entity()
        .add(
            new EntityData()
                .setEntityType(ClientQuotaEntity.USER)
                .setEntityName(user.isEmpty() ? null : user));
    rates.forEach((name, rate) -> entry.values().add(new ValueData().setKey(name).setValue(rate)));
    return entry;
  }

  private static boolean matches(DescribeClientQuotasRequestData filter, EntityData user) {
    if (filter.components().isEmpty()) {
      return !filter.strict();
    }
    return filter.components().stream().allMatch(it -> matches(it, user));
  }

  private static boolean matches(ComponentData filter, EntityData user) {
    return filter.entityType().equals(user.entityType())
        && switch (filter.matchType()) {
          case DescribeClientQuotasRequest.MATCH_TYPE_EXACT ->
              user.entityName() != null && user.entityName().equals(filter.match());
          case DescribeClientQuotasRequest.MATCH_TYPE_DEFAULT -> user.entityName() == null;
          default -> filter.matchType() == DescribeClientQuotasRequest.MATCH_TYPE_SPECIFIED;
        };
  }

  public CompletableFuture<AbstractResponse> handleAlterClientQuotas(
      AlterClientQuotasRequest request, Caller caller) {
    var response = new AlterClientQuotasResponseData();
    SequentialRequests steps = new SequentialRequests();
    for (var alteration : request.data().entries()) {
      var result = new AlterClientQuotasResponseData.EntryData();
      for (var entity : alteration.entity()) {
        var copy =
            new AlterClientQuotasResponseData.EntityData()
                .setEntityType(entity.entityType())
                .setEntityName(entity.entityName());
        result.entity().add(copy);
      }
      steps.add(
          () -> alterQuota(alteration, request.data().validateOnly(), caller),
          error ->
              response
                  .entries()
                  .add(result.setErrorCode(error.error().code()).setErrorMessage(error.message())));
    }
    return steps.runAll(() -> new AlterClientQuotasResponse(response));
  }

  private CompletableFuture<ApiError> alterQuota(
      AlterClientQuotasRequestData.EntryData alteration, boolean validateOnly, Caller caller) {
    var entity = alteration.entity().size() == 1 ? alteration.entity().get(0) : null;
    if (entity == null
        || !entity.entityType().equals(ClientQuotaEntity.USER)
        || "".equals(entity.entityName())) {
      return ControllerGateway.rejection(
          Errors.INVALID_REQUEST,
          "a quota applies to one user or to the default user, not to client ids or addresses");
    }
    Map<String, String> newValues = new HashMap<>();
    List<String> keysToReset = new ArrayList<>();
    for (var change : alteration.ops()) {
      long integerValue = (long) change.value();
      if (change.remove()) {
        keysToReset.add(change.key());
      } else {
        newValues.put(
            change.key(),
            (double) integerValue == change.value()
                ? String.valueOf(integerValue)
                : String.valueOf(change.value()));
      }
    }
    var owner =
        new SettingsOwner(
            SettingsOwner.Kind.QUOTA, Objects.requireNonNullElse(entity.entityName(), ""));
    return new ControllerGateway(broker)
        .forward(
            caller,
            new ControllerRequest.AlterSettings(owner, newValues, keysToReset, validateOnly));
  }
}
