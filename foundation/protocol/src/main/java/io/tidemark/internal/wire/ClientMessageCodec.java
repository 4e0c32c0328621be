package io.tidemark.internal.wire;

import akka.actor.typed.ActorRef;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.deser.std.NullifyingDeserializer;
import com.fasterxml.jackson.databind.ser.std.NullSerializer;
import com.fasterxml.jackson.dataformat.cbor.CBORGenerator;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.codec.CborTagCheck;
import io.tidemark.internal.wire.BrokerMessage.AskController;
import io.tidemark.internal.wire.BrokerMessage.AskGroup;
import io.tidemark.internal.wire.BrokerMessage.DescribeReplica;
import io.tidemark.internal.wire.BrokerMessage.DescribeTopic;
import io.tidemark.internal.wire.BrokerMessage.GroupAnswered;
import io.tidemark.internal.wire.BrokerMessage.ListTopics;
import io.tidemark.internal.wire.BrokerMessage.TopicDescribed;
import io.tidemark.internal.wire.BrokerMessage.TopicsListed;
import io.tidemark.internal.wire.ReplicaMessage.ControllerAnswered;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Encodes and decodes the requests and responses on the TCP connections between brokers and
 * Tidemark's clients outside of the Akka cluster. A response returns on the connection of its
 * request, so no actor refs are sent, and a {@link BrokerMessage}'s {@code replyTo} is null after
 * decoding.
 */
public final class ClientMessageCodec {
  /**
   * Omits the reply address when a request to a replica is written. Such a request must be decoded
   * with {@link DataMessageCodec#readWithoutReplyTo}.
   */
  public static final DataMessageCodec.ActorRefCodec NO_REFS =
      new DataMessageCodec.ActorRefCodec() {
        @Override
        public void put(ByteBuffer out, ActorRef<?> ref) {}

        @Override
        public <T> ActorRef<T> get(ByteBuffer in) {
          throw new IllegalArgumentException("a broker sent a request instead of a response");
        }
      };

  /**
   * One type of request to a broker, which is encoded as CBOR.
   *
   * @param code the frame type of both the request and its response. It must be lower than the
   *     letters that identify requests to replicas
   * @param <Q> the type of the request
   * @param <A> the type of the response
   */
  public record Kind<Q extends BrokerMessage, A>(
      int code, Class<Q> requestClass, Class<A> responseClass, Function<Q, ActorRef<A>> replyTo) {
    /** Sends the response to the request's {@code replyTo} actor. */
    public void reply(BrokerMessage request, Object response) {
      replyTo.apply(requestClass.cast(request)).tell(responseClass.cast(response));
    }
  }

  /** The only types of {@link BrokerMessage} that a client may send. */
  private static final List<Kind<?, ?>> KINDS =
      List.of(
          new Kind<>(16, DescribeTopic.class, TopicDescribed.class, DescribeTopic::replyTo),
          new Kind<>(17, ListTopics.class, TopicsListed.class, ListTopics::replyTo),
          new Kind<>(
              18, DescribeReplica.class, ReplicaMessage.Described.class, DescribeReplica::replyTo),
          new Kind<>(19, AskController.class, ControllerAnswered.class, AskController::replyTo),
          new Kind<>(20, AskGroup.class, GroupAnswered.class, AskGroup::replyTo));

  private static final ObjectMapper MAPPER =
      CBORMapper.builder(CborTagCheck.newFactory())
          // A truncated error text may end with half a surrogate pair, which must not fail the
          // encoding.
          .enable(CBORGenerator.Feature.LENIENT_UTF_ENCODING)
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .addMixIn(ActorRef.class, NoRef.class)
          .withConfigOverride(
              List.class,
              lists -> lists.setSetterInfo(JsonSetter.Value.forContentNulls(Nulls.FAIL)))
          .build();

  @JsonSerialize(using = NullSerializer.class)
  @JsonDeserialize(using = NullifyingDeserializer.class)
  private interface NoRef {}

  private ClientMessageCodec() {}

  /**
   * Returns whether a frame of this type carries a request to a replica, or the response to one.
   */
  public static boolean isReplicaMessage(byte code) {
    return code >= 'A';
  }

  /**
   * Returns the frame type and the response class for a request to a broker.
   *
   * @throws IllegalArgumentException when clients cannot send this message
   */
  public static Kind<?, ?> kindOf(BrokerMessage request) {
    return find(kind -> kind.requestClass().isInstance(request), request);
  }

  /**
   * Returns the classes of the request and the response that have this frame type.
   *
   * @throws IllegalArgumentException when there is no such kind
   */
  public static Kind<?, ?> kindOf(byte code) {
    return find(kind -> kind.code() == code, code);
  }

  private static Kind<?, ?> find(Predicate<Kind<?, ?>> predicate, Object name) {
    return KINDS.stream()
        .filter(predicate)
        .findFirst()
        .orElseThrow(() -> new IllegalArgumentException("the client port has no request " + name));
  }

  /**
   * Builds the response with which a broker would reject the message. Returns empty if the
   * message's response type cannot carry a reason.
   */
  public static Optional<Object> errorResponseFor(Object message, ErrorCode error, String reason) {
    if (message instanceof ReplicaMessage.Ask ask) {
      return Optional.of(
          new ReplicaMessage.Reply(ask.requestId(), ask.request().errorResponse(error, reason)));
    } else if (message instanceof AskController ask) {
      return Optional.of(
          new ControllerAnswered(ask.requestId(), ask.request().errorResponse(error, reason)));
    } else if (message instanceof AskGroup ask) {
      return Optional.of(
          new GroupAnswered(ask.requestId(), ask.request().errorResponse(error, reason)));
    }
    return Optional.empty();
  }

  public static ByteBuffer write(Object message) {
    try {
      return ByteBuffer.wrap(MAPPER.writeValueAsBytes(message));
    } catch (IOException e) {
      throw new IllegalArgumentException("cannot write " + message, e);
    }
  }

  /**
   * Decodes a CBOR message of the given class, after checking that it is safe to parse.
   *
   * @throws IllegalArgumentException when the bytes are not such a message
   */
  public static <T> T read(Class<T> type, ByteBuffer in) {
    CborTagCheck.check(in);
    try {
      return MAPPER.readValue(in.array(), in.arrayOffset() + in.position(), in.remaining(), type);
    } catch (IOException e) {
      throw new IllegalArgumentException(
          "invalid " + type.getSimpleName() + ": " + e.getMessage(), e);
    }
  }
}
