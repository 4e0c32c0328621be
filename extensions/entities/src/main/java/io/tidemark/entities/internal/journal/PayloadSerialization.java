package io.tidemark.entities.internal.journal;

import akka.actor.typed.ActorSystem;
import akka.serialization.AsyncSerializer;
import akka.serialization.Serialization;
import akka.serialization.Serialization$;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializer;
import akka.serialization.Serializers;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.entityjournal.SerializedPayload;
import io.tidemark.internal.text.Redaction;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import scala.Option;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Serializes and deserializes events, snapshots and durable state for the replicated journal, using
 * the application's Akka serializers. A failure becomes a {@code JournalException} that names the
 * persistence ID and says how to fix the problem. Akka logs it, so it does not quote the value.
 */
public final class PayloadSerialization {
  private static final long ASYNC_TIMEOUT_SECONDS = 30;

  private final Serialization serialization;

  public PayloadSerialization(ActorSystem<?> system) {
    this.serialization = SerializationExtension.get(system);
  }

  public SerializedPayload serialize(String persistenceId, Object value) {
    try {
      Serializer serializer = serialization.findSerializerFor(value);
      return payloadOf(serializer, value, serialization.serialize(value).get());
    } catch (Throwable e) {
      throw serializationFailure(persistenceId, value, e);
    }
  }

  /** Serializes a value without blocking a thread on an {@link AsyncSerializer}. */
  public CompletionStage<SerializedPayload> serializeAsync(String persistenceId, Object value) {
    try {
      Serializer serializer = serialization.findSerializerFor(value);
      if (serializer instanceof AsyncSerializer async) {
        return callWithTimeout(() -> async.toBinaryAsync(value))
            .thenApply(bytes -> payloadOf(serializer, value, bytes))
            .exceptionally(
                e -> {
                  throw serializationFailure(persistenceId, value, FailureCauses.unwrap(e));
                });
      }
      return CompletableFuture.completedFuture(
          payloadOf(serializer, value, serialization.serialize(value).get()));
    } catch (Throwable e) {
      return CompletableFuture.failedFuture(serializationFailure(persistenceId, value, e));
    }
  }

  public Object deserialize(String persistenceId, SerializedPayload payload) {
    try {
      return serialization
          .deserialize(bytesOf(payload), payload.serializerId(), payload.manifest())
          .get();
    } catch (Throwable e) {
      throw deserializationFailure(persistenceId, payload, e);
    }
  }

  /**
   * Deserializes a value without blocking a thread on an {@link AsyncSerializer}. The failure of
   * any other serializer is thrown directly.
   */
  public CompletionStage<Object> deserializeAsync(String persistenceId, SerializedPayload payload) {
    Option<Serializer> serializer =
        serialization.serializerByIdentity().get(payload.serializerId());
    if (serializer.isDefined() && serializer.get() instanceof AsyncSerializer async) {
      return callWithTimeout(() -> async.fromBinaryAsync(bytesOf(payload), payload.manifest()))
          .exceptionally(
              e -> {
                throw deserializationFailure(persistenceId, payload, FailureCauses.unwrap(e));
              });
    }
    return CompletableFuture.completedFuture(deserialize(persistenceId, payload));
  }

  /**
   * Calls an asynchronous serializer with a timeout, because a serializer that never completes
   * would block all later operations of the entity, including its next recovery.
   */
  private <T> CompletionStage<T> callWithTimeout(Supplier<Future<T>> call) {
    Future<T> result =
        Serialization$.MODULE$.withTransportInformation(serialization.system(), call::get);
    return ForeignStages.detach(FutureConverters.asJava(result))
        .toCompletableFuture()
        .copy()
        .orTimeout(ASYNC_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Waits for all stages, and returns their results in the same order. */
  static <T> CompletionStage<List<T>> allOf(List<CompletionStage<T>> stages) {
    return CompletableFuture.allOf(
            stages.stream()
                .map(CompletionStage::toCompletableFuture)
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(done -> stages.stream().map(it -> it.toCompletableFuture().join()).toList());
  }

  private static SerializedPayload payloadOf(Serializer serializer, Object value, byte[] bytes) {
    return new SerializedPayload(
        serializer.identifier(),
        Serializers.manifestFor(serializer, value),
        ByteBuffer.wrap(bytes));
  }

  private static byte[] bytesOf(SerializedPayload payload) {
    byte[] bytes = new byte[payload.bytes().remaining()];
    payload.bytes().duplicate().get(bytes);
    return bytes;
  }

  private static JournalException serializationFailure(
      String persistenceId, Object value, Throwable cause) {
    return new JournalException(
        ErrorCode.SERIALIZATION_FAILED,
        ("Entity %s: cannot serialize a %s, and has written nothing. Give the class a serializer"
                + " in akka.actor.serialization-bindings (%s)")
            .formatted(persistenceId, value.getClass().getName(), Redaction.describe(cause)),
        Redaction.redact(cause));
  }

  private static JournalException deserializationFailure(
      String persistenceId, SerializedPayload payload, Throwable cause) {
    return new JournalException(
        ErrorCode.SERIALIZATION_FAILED,
        ("Entity %s: cannot deserialize '%s' with the serializer %s. The record is intact; add"
                + " that serializer, or let it read the stored form of the class (schema"
                + " evolution) (%s)")
            .formatted(
                persistenceId,
                payload.manifest(),
                payload.serializerId(),
                Redaction.describe(cause)),
        Redaction.redact(cause));
  }

  Optional<SerializedPayload> serializeMetadata(String persistenceId, Option<Object> metadata) {
    return OptionConverters.toJava(metadata).map(it -> serialize(persistenceId, it));
  }

  public Option<Object> deserializeMetadata(
      String persistenceId, Optional<SerializedPayload> metadata) {
    return OptionConverters.toScala(metadata.map(it -> deserialize(persistenceId, it)));
  }

  /**
   * Converts a serialization failure to the {@code NotSerializableException} with which Akka's own
   * journals reject an event, because applications may check for that type.
   */
  static Throwable asRejection(Throwable failure) {
    if (!(failure instanceof JournalException it) || it.error() != ErrorCode.SERIALIZATION_FAILED) {
      return failure;
    }
    Exception rejection = new NotSerializableException(failure.getMessage());
    rejection.initCause(failure.getCause());
    return rejection;
  }
}
