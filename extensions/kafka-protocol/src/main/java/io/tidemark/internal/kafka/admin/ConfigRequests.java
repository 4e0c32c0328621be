package io.tidemark.internal.kafka.admin;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.ConcurrentSteps;
import io.tidemark.internal.kafka.common.ControllerGateway;
import io.tidemark.internal.kafka.common.KafkaSettings;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.metadata.TopicImage;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterSettings;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterTopicConfigs;
import io.tidemark.internal.protocol.metadata.SettingsOwner;
import io.tidemark.internal.security.Caller;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.AlterConfigsRequest;
import org.apache.kafka.common.requests.AlterConfigsResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.IncrementalAlterConfigsRequest;
import org.apache.kafka.common.requests.IncrementalAlterConfigsResponse;
import org.jspecify.annotations.Nullable;

/**
 * Handles Kafka's DescribeConfigs, AlterConfigs and IncrementalAlterConfigs requests for topics and
 * brokers. Descriptions come from this node's metadata, and changes are forwarded to the active
 * controller. Most broker settings are read-only, because they come from the node's configuration
 * file; replication throttles are among the exceptions.
 */
public final class ConfigRequests {
  private static final byte TOPIC = ConfigResource.Type.TOPIC.id();
  private static final byte BROKER = ConfigResource.Type.BROKER.id();
  private static final String NOT_CHANGEABLE =
      "only the settings of topics and brokers can be changed at run time";

  private final int brokerId;
  private final BrokerApi broker;
  private final KafkaSettings settings;
  private final ControllerGateway controller;
  private final DistinctChanges changes;

  public ConfigRequests(
      int brokerId, BrokerApi broker, KafkaSettings settings, ConcurrentSteps changes) {
    this.changes = new DistinctChanges(changes);
    this.brokerId = brokerId;
    this.broker = broker;
    this.settings = settings;
    this.controller = new ControllerGateway(broker);
  }

  public void handleDescribeConfigs(
      DescribeConfigsRequest request, Caller caller, Consumer<AbstractResponse> respond) {
    var response = new DescribeConfigsResponseData();
    for (DescribeConfigsResource resource : request.data().resources()) {
      DescribeConfigsResult result = describeResource(resource, caller);
      if (resource.configurationKeys() != null && !resource.configurationKeys().isEmpty()) {
        result.configs().removeIf(it -> !resource.configurationKeys().contains(it.name()));
      }
      if (!request.data().includeDocumentation()) {
        result.configs().forEach(it -> it.setDocumentation(null));
      }
      if (!request.data().includeSynonyms()) {
        result.configs().forEach(it -> it.setSynonyms(List.of()));
      }
      response.results().add(result);
    }
    respond.accept(new DescribeConfigsResponse(response));
  }

  private DescribeConfigsResult describeResource(DescribeConfigsResource resource, Caller caller) {
    String name = resource.resourceName();
    var result =
        new DescribeConfigsResult()
            .setResourceType(resource.resourceType())
            .setResourceName(name)
            .setErrorMessage(null);
    RequiredPermission permission =
        resource.resourceType() == TOPIC
            ? RequiredPermission.topic(Operation.DESCRIBE_CONFIGS, name)
            : RequiredPermission.cluster(Operation.DESCRIBE_CONFIGS);
    if (!broker.authorize(caller, permission)) {
      return result.setErrorCode(permission.authorizationError().code());
    }
    if (resource.resourceType() == TOPIC) {
      TopicImage topic = broker.image().topicsByName().get(name);
      if (topic == null) {
        return result.setErrorCode(Errors.UNKNOWN_TOPIC_OR_PARTITION.code());
      }
      return result.setConfigs(KafkaTopicConfigs.describe(topic));
    }
    if (resource.resourceType() == BROKER) {
      // An empty name selects the defaults of all brokers, which have no static settings.
      if (!name.isEmpty()) {
        result
            .configs()
            .addAll(KafkaBrokerConfigs.describeStaticConfigs(brokerId, settings, broker.image()));
      }
      result
          .configs()
          .addAll(KafkaBrokerConfigs.describeDynamicConfigs(name, broker.image().settings()));
    }
    return result;
  }

  /** Handles IncrementalAlterConfigs, which changes only the settings that it names (KIP-339). */
  public CompletableFuture<AbstractResponse> handleIncrementalAlterConfigs(
      IncrementalAlterConfigsRequest request, Caller caller) {
    return changes
        .run(
            request.data().resources(),
            resource -> labelOf(resource.resourceType(), resource.resourceName()),
            resource -> alterResourceConfigs(resource, request.data().validateOnly(), caller),
            ConfigRequests::toIncrementalResult)
        .thenApply(
            results ->
                new IncrementalAlterConfigsResponse(
                    new IncrementalAlterConfigsResponseData().setResponses(results)));
  }

  private static IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse
      toIncrementalResult(AlterConfigsResource resource, ApiError error) {
    return new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
        .setResourceType(resource.resourceType())
        .setResourceName(resource.resourceName())
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }

  private CompletableFuture<ApiError> alterResourceConfigs(
      AlterConfigsResource resource, boolean validateOnly, Caller caller) {
    for (AlterableConfig change : resource.configs()) {
      if (OpType.forId(change.configOperation()) == null) {
        return ControllerGateway.rejection(
            Errors.INVALID_REQUEST,
            "unknown operation %s; allowed: 0 (SET), 1 (DELETE), 2 (APPEND) and 3 (SUBTRACT)"
                .formatted(change.configOperation()));
      }
    }
    Map<String, String> newValues = new HashMap<>();
    List<String> keysToReset = new ArrayList<>();
    if (resource.resourceType() == BROKER) {
      for (AlterableConfig change : resource.configs()) {
        keysToReset.add(change.name());
        if (change.configOperation() == OpType.SET.id() && change.value() != null) {
          newValues.put(change.name(), change.value());
        } else if (change.configOperation() != OpType.DELETE.id()) {
          return ControllerGateway.rejection(
              Errors.INVALID_REQUEST, "a broker's setting can only be set to a value, or deleted");
        }
      }
      return controller.forward(
          caller,
          new AlterSettings(
              brokerSettingsOwner(resource.resourceName()), newValues, keysToReset, validateOnly));
    }
    try {
      for (AlterableConfig change : resource.configs()) {
        keysToReset.add(change.name());
        KafkaTopicConfigs.putValidated(
            change.name(), valueAfter(change, resource.resourceName()), newValues);
      }
    } catch (ConfigException e) {
      return ControllerGateway.rejection(Errors.INVALID_CONFIG, e.getMessage());
    }
    return alterTopicConfigs(
        resource.resourceType(),
        new AlterTopicConfigs(resource.resourceName(), newValues, keysToReset, validateOnly),
        caller);
  }

  /** Returns the setting's value after the change, or null if it reverts to its default. */
  private @Nullable String valueAfter(AlterableConfig change, String topicName) {
    OpType operation = OpType.forId(change.configOperation());
    if (operation == OpType.DELETE || change.value() == null) {
      return null;
    }
    TopicImage topic = broker.image().topicsByName().get(topicName);
    if (operation == OpType.SET || topic == null) {
      return change.value();
    }
    KafkaTopicConfigs.requireList(change.name());
    Set<String> items =
        new LinkedHashSet<>(
            List.of(
                KafkaTopicConfigs.kafkaValuesOf(topic).getOrDefault(change.name(), "").split(",")));
    List.of(change.value().split(","))
        .forEach(operation == OpType.APPEND ? items::add : items::remove);
    items.remove("");
    return String.join(",", items);
  }

  /**
   * Handles AlterConfigs, which clients before Kafka 2.3 use. It also resets all settings of the
   * resource that the request does not name.
   */
  public CompletableFuture<AbstractResponse> handleAlterConfigs(
      AlterConfigsRequest request, Caller caller) {
    return changes
        .run(
            request.data().resources(),
            resource -> labelOf(resource.resourceType(), resource.resourceName()),
            resource -> replaceResourceConfigs(resource, request.validateOnly(), caller),
            ConfigRequests::toResult)
        .thenApply(
            results ->
                new AlterConfigsResponse(new AlterConfigsResponseData().setResponses(results)));
  }

  private static AlterConfigsResponseData.AlterConfigsResourceResponse toResult(
      AlterConfigsRequestData.AlterConfigsResource resource, ApiError error) {
    return new AlterConfigsResponseData.AlterConfigsResourceResponse()
        .setResourceType(resource.resourceType())
        .setResourceName(resource.resourceName())
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }

  private CompletableFuture<ApiError> replaceResourceConfigs(
      AlterConfigsRequestData.AlterConfigsResource resource, boolean validateOnly, Caller caller) {
    Map<String, String> newValues = new HashMap<>();
    if (resource.resourceType() == BROKER) {
      SettingsOwner owner = brokerSettingsOwner(resource.resourceName());
      resource.configs().stream()
          .filter(it -> it.value() != null)
          .forEach(it -> newValues.put(it.name(), it.value()));
      List<String> existingKeys = List.copyOf(broker.image().settings().of(owner).keySet());
      return controller.forward(
          caller, new AlterSettings(owner, newValues, existingKeys, validateOnly));
    }
    try {
      resource
          .configs()
          .forEach(it -> KafkaTopicConfigs.putValidated(it.name(), it.value(), newValues));
    } catch (ConfigException e) {
      return ControllerGateway.rejection(Errors.INVALID_CONFIG, e.getMessage());
    }
    List<String> keysToReset =
        List.copyOf(overridesOf(resource.resourceName(), broker.image()).keySet());
    return alterTopicConfigs(
        resource.resourceType(),
        new AlterTopicConfigs(resource.resourceName(), newValues, keysToReset, validateOnly),
        caller);
  }

  /**
   * Forwards a change of a topic's settings to the controller. If the resource is not a topic, the
   * change is rejected unless it sets nothing.
   */
  private CompletableFuture<ApiError> alterTopicConfigs(
      byte resourceType, AlterTopicConfigs change, Caller caller) {
    if (resourceType != TOPIC) {
      if (change.set().isEmpty()) {
        return CompletableFuture.completedFuture(ApiError.NONE);
      }
      return ControllerGateway.rejection(Errors.INVALID_REQUEST, NOT_CHANGEABLE);
    }
    return controller.forward(caller, change);
  }

  private static String labelOf(byte resourceType, String name) {
    return "%s '%s'".formatted(ConfigResource.Type.forId(resourceType), name);
  }

  private static SettingsOwner brokerSettingsOwner(String resourceName) {
    return new SettingsOwner(SettingsOwner.Kind.BROKER, resourceName);
  }

  /**
   * Returns the settings that were set explicitly for a topic, or an empty map if the topic does
   * not exist.
   */
  private static Map<String, String> overridesOf(String topicName, MetadataImage image) {
    TopicImage topic = image.topicsByName().get(topicName);
    return topic == null ? Map.of() : topic.configs();
  }
}
