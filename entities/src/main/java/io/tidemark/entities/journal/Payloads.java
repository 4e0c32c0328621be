package io.tidemark.entities.journal;

import akka.actor.typed.ActorSystem;
import akka.serialization.Serialization;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializer;
import akka.serialization.Serializers;
import io.tidemark.cluster.journal.Payload;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.JournalException;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import java.util.Optional;
import scala.Option;
import scala.jdk.javaapi.OptionConverters;

/** Converts an application's objects with Akka's serializers. Its errors name the entity. */
public final class Payloads {
  private final Serialization serialization;

  public Payloads(ActorSystem<?> system) {
    this.serialization = SerializationExtension.get(system);
  }

  public Payload write(String persistenceId, Object value) {
    try {
      Serializer serializer = serialization.findSerializerFor(value);
      byte[] bytes = serialization.serialize(value).get();
      return new Payload(
          serializer.identifier(),
          Serializers.manifestFor(serializer, value),
          ByteBuffer.wrap(bytes));
    } catch (Exception e) {
      throw new JournalException(
          ErrorCode.INVALID_RECORD,
          ("Entity %s: cannot serialize a %s, and has written nothing. Give the class a serializer"
                  + " in akka.actor.serialization-bindings (%s)")
              .formatted(persistenceId, value.getClass().getName(), e.getMessage()),
          e);
    }
  }

  public Object read(String persistenceId, Payload payload) {
    byte[] bytes = new byte[payload.bytes().remaining()];
    payload.bytes().duplicate().get(bytes);
    try {
      return serialization.deserialize(bytes, payload.serializerId(), payload.manifest()).get();
    } catch (Exception e) {
      throw new JournalException(
          ErrorCode.INVALID_RECORD,
          ("Entity %s: cannot deserialize '%s' with the serializer %d. The record is intact; add"
                  + " that serializer, or a migration for the class (%s)")
              .formatted(persistenceId, payload.manifest(), payload.serializerId(), e.getMessage()),
          e);
    }
  }

  Optional<Payload> writeMetadata(String persistenceId, Option<Object> metadata) {
    return OptionConverters.toJava(metadata).map(it -> write(persistenceId, it));
  }

  public Option<Object> readMetadata(String persistenceId, Optional<Payload> metadata) {
    return OptionConverters.toScala(metadata.map(it -> read(persistenceId, it)));
  }

  /** Akka's own journals reject an event with this type, and applications may test for it. */
  static Exception asRejection(JournalException failure) {
    if (failure.error() != ErrorCode.INVALID_RECORD) {
      return failure;
    }
    Exception rejection = new NotSerializableException(failure.getMessage());
    rejection.initCause(failure.getCause());
    return rejection;
  }
}
