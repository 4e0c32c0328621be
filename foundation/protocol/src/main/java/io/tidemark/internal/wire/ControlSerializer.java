package io.tidemark.internal.wire;

import akka.actor.ExtendedActorSystem;
import akka.actor.Identify;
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
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.tidemark.internal.protocol.IdentityCheck;
import io.tidemark.internal.protocol.NodeIdentity;
import io.tidemark.internal.protocol.codec.JacksonVersion;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.internal.wire.ReplicaMessage.Ask;
import java.io.IOException;
import java.io.NotSerializableException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The Akka serializer for {@link ControlMessage}s, the small messages between nodes such as
 * metadata requests. It encodes them as CBOR, with a fixed name instead of the class name as the
 * manifest. Unknown fields of a later release are skipped. A sender that has a {@code
 * NodeIdentity}, which includes its cluster ID, puts that identity before the message, so that the
 * receiving serializer can drop messages from other clusters. The controller quorum's messages
 * carry the identity as a field, and the quorum checks it itself.
 *
 * <p>Tidemark's own connections call it directly. A module that sends a control message through
 * Akka's remoting has to bind that message's class to it.
 *
 * <p>It does not use Akka's Jackson serializer. That one needs Jackson's Scala module, which only
 * works with one minor version of Jackson, and applications may use another one.
 */
public final class ControlSerializer extends SerializerWithStringManifest {
  private static final int IDENTIFIER = 7_216_003;

  /** Marks a message that starts with the sender's identity. No CBOR item begins with this byte. */
  private static final byte IDENTITY_MARKER = (byte) 0xff;

  private record Encoded(String manifest, byte[] bytes) {}

  private final ActorSystemIdentity identity;
  private final ControlMessageRegistry registry;
  private final RateLimitedLogger log =
      new RateLimitedLogger(EscapingLogger.of(ControlSerializer.class));
  private final ObjectMapper mapper;

  public ControlSerializer(ExtendedActorSystem system) {
    // Akka creates this serializer while the actor system of each node or client starts.
    JacksonVersion.requireSupported();
    this.identity = ActorSystemIdentity.get(Adapter.toTyped(system));
    this.registry =
        ControlMessageRegistry.of(system.settings().config(), system.dynamicAccess().classLoader());
    this.mapper =
        CBORMapper.builder()
            // A truncated error text may end with half a surrogate pair, which must not fail the
            // encoding.
            .enable(CBORGenerator.Feature.LENIENT_UTF_ENCODING)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .addModule(actorRefModule(ActorRefResolver.get(Adapter.toTyped(system))))
            .addModule(dataMessageModule(Ask.class, new WireSerializer(system)))
            .addModule(dataMessageModule(ReplicaMessage.Reply.class, new WireSerializer(system)))
            .build();
  }

  /**
   * Creates a Jackson module that keeps the binary format of a replica request or response that is
   * nested in a control message.
   */
  private static <T> SimpleModule dataMessageModule(Class<T> type, WireSerializer wire) {
    return new SimpleModule(type.getName())
        .addSerializer(
            type,
            new StdScalarSerializer<>(type) {
              private static final long serialVersionUID = 1L;

              @Override
              public void serialize(T data, JsonGenerator out, SerializerProvider provider)
                  throws IOException {
                out.writeObject(new Encoded(wire.manifest(data), wire.toBinary(data)));
              }
            })
        .addDeserializer(
            type,
            new StdScalarDeserializer<>(type) {
              private static final long serialVersionUID = 1L;

              @Override
              public T deserialize(JsonParser in, DeserializationContext context)
                  throws IOException {
                Encoded encoded = context.readValue(in, Encoded.class);
                return type.cast(wire.fromBinary(encoded.bytes(), encoded.manifest()));
              }
            });
  }

  /** Creates a Jackson module that encodes actor refs as their full paths. */
  @SuppressWarnings("rawtypes")
  private static SimpleModule actorRefModule(ActorRefResolver resolver) {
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
    return registry.nameOf(message.getClass());
  }

  @Override
  public byte[] toBinary(Object message) {
    try {
      byte[] body = mapper.writeValueAsBytes(message);
      NodeIdentity self = identity.self();
      if (message instanceof ReplicaMessage.FromQuorumMember || self.equals(NodeIdentity.UNKNOWN)) {
        return body;
      }
      byte[] sender = self.encode();
      return ByteBuffer.allocate(1 + sender.length + body.length)
          .put(IDENTITY_MARKER)
          .put(sender)
          .put(body)
          .array();
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot write " + message, e);
    }
  }

  /**
   * Decodes a control message. A message from another cluster is replaced by one that no actor
   * sees.
   *
   * @throws NotSerializableException when a later release sent a message type that this release
   *     does not know
   */
  @Override
  public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
    Class<?> type = registry.typeOf(manifest);
    if (type == null) {
      throw notSerializable(
          manifest + " is an unknown message type; a later release may have sent it", null);
    }
    ByteBuffer in = ByteBuffer.wrap(bytes);
    if (bytes.length > 0 && bytes[0] == IDENTITY_MARKER) {
      var rejection = identity.check(NodeIdentity.decode(in.position(1)));
      if (rejection.isPresent()) {
        return dropMessage(manifest, rejection.get());
      }
    }
    try {
      return mapper.readValue(bytes, in.position(), in.remaining(), type);
    } catch (IOException e) {
      throw notSerializable(manifest + " is unreadable: " + e.getMessage(), e);
    }
  }

  /**
   * Returns a harmless replacement for a message from another cluster. Akka handles {@link
   * Identify} itself, so no actor sees it. Throwing instead would make Akka log a stack trace for
   * each message.
   */
  private Identify dropMessage(String manifest, IdentityCheck.Rejection rejection) {
    if (rejection.isPermanent()) {
      log.warn(() -> "A message '" + manifest + "' is dropped: " + rejection.reason());
    }
    return new Identify(rejection.reason());
  }

  private static NotSerializableException notSerializable(
      String message, @Nullable Exception cause) {
    NotSerializableException failure = new NotSerializableException(message);
    failure.initCause(cause);
    return failure;
  }
}
