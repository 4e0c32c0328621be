package io.tidemark.internal.wire;

import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.codec.CborCodec;
import io.tidemark.internal.protocol.replica.BackupRequest;
import io.tidemark.internal.protocol.replica.BackupResponse;
import io.tidemark.internal.protocol.replica.CompactRequest;
import io.tidemark.internal.protocol.replica.CompactResponse;
import io.tidemark.internal.protocol.replica.ConfirmEpochRequest;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.CoordinatorRequest;
import io.tidemark.internal.protocol.replica.DeleteRecordsRequest;
import io.tidemark.internal.protocol.replica.DeleteRecordsResponse;
import io.tidemark.internal.protocol.replica.DescribeProducersRequest;
import io.tidemark.internal.protocol.replica.DescribeProducersResponse;
import io.tidemark.internal.protocol.replica.FetchProducersRequest;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.PushHighWatermarkRequest;
import io.tidemark.internal.protocol.replica.PushHighWatermarkResponse;
import io.tidemark.internal.protocol.replica.ReadStreamRequest;
import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import io.tidemark.internal.protocol.replica.ReplicaResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.protocol.replica.SessionResponse;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WakeFollowerRequest;
import io.tidemark.internal.protocol.replica.WakeFollowerResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.encoding.NewerFormatException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Associates one type of replica request or response, such as a fetch request, with its type byte
 * on the wire and the functions that write and read its fields. This class also holds the table of
 * all such types.
 *
 * @param kind a letter that identifies the type in messages
 * @param payload gives access to a message's bulk payload, such as record batches, which is sent
 *     unchanged after the fields; null if the type has no such payload
 */
record WireCodec<T>(
    byte kind,
    Class<T> type,
    BiConsumer<ByteBuffer, T> writer,
    Function<ByteBuffer, T> reader,
    @Nullable Payload<T> payload) {

  /**
   * The functions that separate a message from its bulk payload, and join the two again.
   *
   * @param extract returns the payload of a message that is being sent
   * @param attach returns a copy of a decoded message with the received payload
   */
  record Payload<T>(Function<T, ByteBuffer> extract, BiFunction<T, ByteBuffer, T> attach) {}

  /**
   * All codecs. Requests have capital letters, and their responses the same letters in lower case.
   */
  private static final List<WireCodec<?>> ALL =
      List.of(
          of('F', FetchRequest.class, WireFormat::write, WireFormat::readFetchRequest),
          of('f', FetchResponse.class, WireFormat::write, WireFormat::readFetchResponse)
              .withPayload(FetchResponse::records, FetchResponse::withRecords),
          of('P', ProduceRequest.class, WireFormat::write, WireFormat::readProduceRequest)
              .withPayload(ProduceRequest::batches, ProduceRequest::withReceivedBatches),
          of('p', ProduceResponse.class, WireFormat::write, WireFormat::readProduceResponse),
          of(
              'E',
              OffsetsForLeaderEpochRequest.class,
              WireFormat::write,
              WireFormat::readOffsetsForLeaderEpochRequest),
          of(
              'e',
              OffsetsForLeaderEpochResponse.class,
              WireFormat::write,
              WireFormat::readOffsetsForLeaderEpochResponse),
          ofPartitionAndEpoch('A', ConfirmEpochRequest.class, ConfirmEpochRequest::new),
          of(
              'a',
              ConfirmEpochResponse.class,
              WireFormat::write,
              WireFormat::readConfirmEpochResponse),
          ofPartitionAndEpoch('G', WakeFollowerRequest.class, WakeFollowerRequest::new),
          ofErrorCode('g', WakeFollowerResponse.class, WakeFollowerResponse::new),
          of('I', FetchProducersRequest.class, WireFormat::write, WireFormat::readFetchProducers),
          ofErrorCode('i', FetchProducersResponse.class, FetchProducersResponse::failed)
              .withPayload(
                  FetchProducersResponse::producers,
                  (it, producers) -> new FetchProducersResponse(it.error(), producers)),
          of(
              'H',
              PushHighWatermarkRequest.class,
              WireFormat::write,
              WireFormat::readPushHighWatermarkRequest),
          ofErrorCode('h', PushHighWatermarkResponse.class, PushHighWatermarkResponse::new),
          of('L', ListOffsetsRequest.class, WireFormat::write, WireFormat::readListOffsetsRequest),
          of(
              'l',
              ListOffsetsResponse.class,
              WireFormat::write,
              WireFormat::readListOffsetsResponse),
          of(
              'D',
              DeleteRecordsRequest.class,
              WireFormat::write,
              WireFormat::readDeleteRecordsRequest),
          of(
              'd',
              DeleteRecordsResponse.class,
              WireFormat::write,
              WireFormat::readDeleteRecordsResponse),
          of(
              'S',
              FetchSnapshotRequest.class,
              WireFormat::write,
              WireFormat::readFetchSnapshotRequest),
          of(
                  's',
                  FetchSnapshotResponse.class,
                  WireFormat::write,
                  WireFormat::readFetchSnapshotResponse)
              .withPayload(FetchSnapshotResponse::bytes, FetchSnapshotResponse::withBytes),
          of(
                  'C',
                  SessionRequest.class,
                  SessionWireFormat::writeRequest,
                  SessionWireFormat::readRequest)
              .withPayload(SessionRequest::payload, SessionRequest::withPayload),
          of(
                  'c',
                  SessionResponse.class,
                  SessionWireFormat::writeResponse,
                  SessionWireFormat::readResponse)
              .withPayload(SessionResponse::replies, SessionWireFormat::withReplies),
          of('W', ReadStreamRequest.class, WireFormat::write, WireFormat::readReadStreamRequest),
          of('w', ReadStreamResponse.class, WireFormat::write, WireFormat::readReadStreamResponse)
              .withPayload(it -> it.page().batch(), ReadStreamResponse::withBatch),
          cbor('T', CoordinatorRequest.class),
          cbor('t', TransactionResponse.class),
          cbor('M', WriteMarkerRequest.class),
          ofPartitionAndEpoch('K', CompactRequest.class, CompactRequest::new),
          of('k', CompactResponse.class, WireFormat::write, WireFormat::readCompactResponse),
          of(
              'B',
              BackupRequest.class,
              BackupWireFormat::writeRequest,
              BackupWireFormat::readRequest),
          of(
                  'b',
                  BackupResponse.class,
                  BackupWireFormat::writeResponse,
                  BackupWireFormat::readResponse)
              .withPayload(BackupWireFormat::payloadOf, BackupWireFormat::withPayload),
          cbor('R', DescribeProducersRequest.class),
          cbor('r', DescribeProducersResponse.class));

  private static final Map<Class<?>, CborCodec<?>> CBOR_CODECS = new ConcurrentHashMap<>();
  private static final Map<Class<?>, WireCodec<?>> BY_TYPE = new HashMap<>();
  private static final WireCodec<?>[] BY_KIND = new WireCodec<?>[Byte.MAX_VALUE + 1];

  static {
    for (WireCodec<?> codec : ALL) {
      BY_TYPE.put(codec.type, codec);
      if (codec.type.isSealed()) {
        Stream.of(codec.type.getPermittedSubclasses()).forEach(it -> BY_TYPE.put(it, codec));
      }
      if (BY_KIND[codec.kind] != null) {
        throw new IllegalStateException("two messages have the letter " + (char) codec.kind);
      }
      BY_KIND[codec.kind] = codec;
    }
  }

  private static <T> WireCodec<T> of(
      char kind, Class<T> type, BiConsumer<ByteBuffer, T> writer, Function<ByteBuffer, T> reader) {
    return new WireCodec<>((byte) kind, type, writer, reader, /* payload= */ null);
  }

  /** Creates the codec of a request whose only fields are its partition and its leader epoch. */
  private static <T extends ReplicaRequest<?>> WireCodec<T> ofPartitionAndEpoch(
      char kind, Class<T> type, BiFunction<PartitionId, Integer, T> create) {
    return of(
        kind,
        type,
        (out, request) -> {
          WireFormat.write(out, request.partition());
          out.putInt(request.leaderEpoch());
        },
        in -> create.apply(WireFormat.readPartition(in), in.getInt()));
  }

  /** Creates the codec of a response whose only field is its error code. */
  private static <T extends ReplicaResponse> WireCodec<T> ofErrorCode(
      char kind, Class<T> type, Function<ErrorCode, T> create) {
    return of(
        kind,
        type,
        (out, response) -> WireFormat.write(out, response.error()),
        in -> create.apply(WireFormat.readError(in)));
  }

  /**
   * Creates a codec that sends the whole message as a CBOR payload, without binary fields. It suits
   * messages that are rare compared with record batches.
   */
  private static <T> WireCodec<T> cbor(char kind, Class<T> type) {
    return of(kind, type, (out, body) -> {}, in -> null)
        .withPayload(
            body -> ByteBuffer.wrap(cborCodecFor(type).encode(body)),
            (none, tail) -> {
              byte[] bytes = new byte[tail.remaining()];
              tail.get(bytes);
              return cborCodecFor(type).decode(bytes);
            });
  }

  /**
   * Returns the CBOR codec for a class. It is created on first use, so that it does not slow down
   * the startup of nodes without transactions.
   */
  @SuppressWarnings("unchecked")
  private static <T> CborCodec<T> cborCodecFor(Class<T> type) {
    return (CborCodec<T>)
        CBOR_CODECS.computeIfAbsent(type, it -> new CborCodec<>("message", it, Map.of()));
  }

  /** Returns whether this is the codec of a request, whose type byte is a capital letter. */
  boolean isRequest() {
    return kind <= 'Z';
  }

  private WireCodec<T> withPayload(
      Function<T, ByteBuffer> extract, BiFunction<T, ByteBuffer, T> attach) {
    return new WireCodec<>(kind, type, writer, reader, new Payload<>(extract, attach));
  }

  /** Returns the codec for a request or a response. */
  @SuppressWarnings("unchecked")
  static <T> WireCodec<T> forMessage(T body) {
    WireCodec<?> codec = BY_TYPE.get(body.getClass());
    if (codec == null) {
      throw new IllegalArgumentException("no wire format for " + body.getClass());
    }
    return (WireCodec<T>) codec;
  }

  /**
   * Returns the codec for a received type byte.
   *
   * @throws NewerFormatException when only a later release knows this type
   */
  static WireCodec<?> forKind(byte kind) {
    WireCodec<?> codec = kind < 0 ? null : BY_KIND[kind];
    if (codec == null) {
      throw NewerFormatException.unknownKind("message", (char) kind);
    }
    return codec;
  }
}
