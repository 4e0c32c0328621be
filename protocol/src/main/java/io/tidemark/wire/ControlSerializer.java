package io.tidemark.wire;

import akka.actor.ExtendedActorSystem;
import akka.actor.typed.ActorRef;
import akka.actor.typed.ActorRefResolver;
import akka.actor.typed.javadsl.Adapter;
import akka.serialization.SerializerWithStringManifest;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.deser.std.StdScalarDeserializer;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.ser.std.StdScalarSerializer;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.tidemark.wire.ReplicaMessage.Ask;
import java.io.IOException;
import java.io.NotSerializableException;

/**
 * Encodes control messages as CBOR, with their fixed names as manifests. Unknown fields of a later
 * release are skipped.
 *
 * <p>It does not use Akka's Jackson serializer. That one needs Jackson's Scala module, which only
 * works with one minor version of Jackson, and applications may use another one.
 */
public final class ControlSerializer extends SerializerWithStringManifest {
  private static final int IDENTIFIER = 7_216_003;

  private record EncodedAsk(String manifest, byte[] bytes) {}

  private final ControlNames names;
  private final ObjectMapper mapper;

  public ControlSerializer(ExtendedActorSystem system) {
    this.names = ControlNames.of(system.settings().config(), system.dynamicAccess().classLoader());
    this.mapper =
        CBORMapper.builder()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .addModule(refs(ActorRefResolver.get(Adapter.toTyped(system))))
            .addModule(asks(new WireSerializer(system)))
            .build();
  }

  /** An {@link Ask} inside a control message keeps its binary format, after its manifest. */
  private static SimpleModule asks(WireSerializer wire) {
    return new SimpleModule()
        .addSerializer(
            Ask.class,
            new StdScalarSerializer<>(Ask.class) {
              private static final long serialVersionUID = 1L;

              @Override
              public void serialize(Ask ask, JsonGenerator out, SerializerProvider provider)
                  throws IOException {
                out.writeObject(new EncodedAsk(wire.manifest(ask), wire.toBinary(ask)));
              }
            })
        .addDeserializer(
            Ask.class,
            new StdScalarDeserializer<>(Ask.class) {
              private static final long serialVersionUID = 1L;

              @Override
              public Ask deserialize(JsonParser in, DeserializationContext context)
                  throws IOException {
                EncodedAsk encoded = context.readValue(in, EncodedAsk.class);
                return (Ask) wire.fromBinary(encoded.bytes(), encoded.manifest());
              }
            });
  }

  @SuppressWarnings("rawtypes")
  private static SimpleModule refs(ActorRefResolver resolver) {
    return new SimpleModule()
        .addSerializer(
            ActorRef.class,
            new StdScalarSerializer<>(ActorRef.class) {
              private static final long serialVersionUID = 1L;

              @Override
              public void serialize(ActorRef ref, JsonGenerator out, SerializerProvider provider)
                  throws IOException {
                out.writeString(resolver.toSerializationFormat((ActorRef<?>) ref));
              }
            })
        .addDeserializer(
            ActorRef.class,
            new StdScalarDeserializer<>(ActorRef.class) {
              private static final long serialVersionUID = 1L;

              @Override
              public ActorRef<?> deserialize(JsonParser in, DeserializationContext context)
                  throws IOException {
                return resolver.resolveActorRef(in.getText());
              }
            });
  }

  @Override
  public int identifier() {
    return IDENTIFIER;
  }

  @Override
  public String manifest(Object message) {
    return names.nameOf(message.getClass());
  }

  @Override
  public byte[] toBinary(Object message) {
    try {
      return mapper.writeValueAsBytes(message);
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot write " + message, e);
    }
  }

  /**
   * @throws NotSerializableException when a later release sent a message type that this release
   *     does not know
   */
  @Override
  public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
    Class<?> type = names.typeOf(manifest);
    if (type == null) {
      throw failure(
          manifest + " is an unknown message type; a later release may have sent it", null);
    }
    try {
      return mapper.readValue(bytes, type);
    } catch (IOException e) {
      throw failure(manifest + " is unreadable: " + e.getMessage(), e);
    }
  }

  private static NotSerializableException failure(String message, Exception cause) {
    NotSerializableException failure = new NotSerializableException(message);
    failure.initCause(cause);
    return failure;
  }
}
