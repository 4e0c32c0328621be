package io.tidemark.serialization.internal;

import akka.actor.typed.ActorSystem;
import akka.serialization.Serialization;
import akka.serialization.SerializationExtension;
import akka.serialization.Serializer;
import akka.serialization.Serializers;
import io.tidemark.internal.text.RejectedValueException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Encodes and decodes record keys and values with Akka serialization, so that an application can
 * reuse its existing serializers for topics. The format is: the serializer's ID and the length of
 * the manifest (32 bits each, big-endian), the manifest in UTF-8, then the serializer's bytes.
 */
public final class ActorSystemCodec {
  private final Serialization serialization;
  private final SerializerInputCheck inputCheck;

  public ActorSystemCodec(ActorSystem<?> system) {
    this.serialization = SerializationExtension.get(system.classicSystem());
    this.inputCheck = new SerializerInputCheck(serialization);
  }

  public ByteBuffer encode(Object data) {
    Serializer serializer = serialization.findSerializerFor(data);
    String manifestText = Serializers.manifestFor(serializer, data);
    byte[] manifest = manifestText.getBytes(StandardCharsets.UTF_8);
    byte[] bytes = serialization.serialize(data).get();
    // Check on writing too, or a producer could store a record that no consumer accepts.
    inputCheck.check(serializer, manifestText, bytes);
    return ByteBuffer.allocate(2 * Integer.BYTES + manifest.length + bytes.length)
        .putInt(serializer.identifier())
        .putInt(manifest.length)
        .put(manifest)
        .put(bytes)
        .flip();
  }

  public Object decode(ByteBuffer data, ExpectedClassCheck expected) {
    if (data.remaining() < 2 * Integer.BYTES) {
      throw new RejectedValueException(
          "%s bytes are too few for a serializer id and a manifest".formatted(data.remaining()));
    }
    int serializerId = data.getInt();
    int manifestBytes = data.getInt();
    if (manifestBytes < 0 || manifestBytes > data.remaining()) {
      throw new RejectedValueException(
          "the manifest declares %s bytes, but only %s are left"
              .formatted(manifestBytes, data.remaining()));
    }
    byte[] manifest = new byte[manifestBytes];
    data.get(manifest);
    byte[] bytes = new byte[data.remaining()];
    data.get(bytes);
    String manifestText = new String(manifest, StandardCharsets.UTF_8);
    expected.check(serializerId, manifestText);
    inputCheck.check(serialization.serializerByIdentity().apply(serializerId), manifestText, bytes);
    return serialization.deserialize(bytes, serializerId, manifestText).get();
  }
}
