package io.tidemark.internal.kafka;

import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.KafkaClientIdentity;
import io.tidemark.internal.kafka.common.SequentialRequests;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.security.Caller;
import java.util.EnumMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Maps each supported Kafka API key, such as Produce or CreateTopics, to the handler of its
 * requests. {@link RequestRouter} uses this table both to dispatch requests and to tell clients
 * which APIs the node supports.
 */
final class ApiHandlers {
  /**
   * Handles the requests of one API, and passes each response to a callback.
   *
   * @param <S> identifies the client that sent the request
   */
  interface Handler<T extends AbstractRequest, S> {
    void handle(T request, S sender, Consumer<AbstractResponse> respond);
  }

  private final Map<ApiKeys, Handler<AbstractRequest, KafkaClientIdentity>> byApi =
      new EnumMap<>(ApiKeys.class);
  private final BrokerApi broker;

  ApiHandlers(BrokerApi broker) {
    this.broker = broker;
  }

  /** Registers a handler that responds through a callback. */
  <T extends AbstractRequest> void register(ApiKeys api, Handler<T, Caller> handler) {
    this.<T>registerWithClientId(
        api, (request, client, respond) -> handler.handle(request, client.caller(), respond));
  }

  /**
   * Registers a handler that needs the sender's {@code client.id} or connection as well as its user
   * and host.
   */
  @SuppressWarnings("unchecked") // Kafka parses all requests of one API into the same class.
  <T extends AbstractRequest> void registerWithClientId(
      ApiKeys api, Handler<T, KafkaClientIdentity> handler) {
    byApi.put(api, (request, client, respond) -> handler.handle((T) request, client, respond));
  }

  /**
   * Registers a handler that returns a future, usually from {@link SequentialRequests}. If the
   * future fails, the client receives an error response.
   */
  <T extends AbstractRequest> void registerAsync(
      ApiKeys api, BiFunction<T, Caller, CompletableFuture<AbstractResponse>> handler) {
    this.<T>register(
        api,
        (request, caller, respond) ->
            handler
                .apply(request, caller)
                .exceptionally(request::getErrorResponse)
                .thenAccept(respond));
  }

  /**
   * Requires a permission on the cluster for an API that is already registered. This is necessary
   * if the handler can respond from the local metadata, because the broker's own authorization then
   * never sees the request.
   */
  void requireClusterPermission(ApiKeys api, Operation operation) {
    var handler = handlerFor(api);
    byApi.put(
        api,
        (request, client, respond) -> {
          if (broker.authorize(client.caller(), RequiredPermission.cluster(operation))) {
            handler.handle(request, client, respond);
          } else {
            respond.accept(
                request.getErrorResponse(Errors.CLUSTER_AUTHORIZATION_FAILED.exception()));
          }
        });
  }

  Set<ApiKeys> supportedApis() {
    return byApi.keySet();
  }

  boolean supports(ApiKeys api) {
    return byApi.containsKey(api);
  }

  /** Returns the handler of an API, which must be {@linkplain #supports supported}. */
  Handler<AbstractRequest, KafkaClientIdentity> handlerFor(ApiKeys api) {
    var handler = byApi.get(api);
    if (handler == null) {
      throw new IllegalStateException("no handler is registered for " + api);
    }
    return handler;
  }
}
