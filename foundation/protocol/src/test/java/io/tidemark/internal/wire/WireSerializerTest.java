package io.tidemark.internal.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import akka.actor.ExtendedActorSystem;
import akka.actor.testkit.typed.javadsl.ActorTestKit;
import akka.actor.testkit.typed.javadsl.TestProbe;
import akka.actor.typed.javadsl.Adapter;
import io.tidemark.common.Acks;
import io.tidemark.common.ErrorCode;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.format.DatedRange;
import io.tidemark.internal.format.Voter;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.ConfirmEpochResponse;
import io.tidemark.internal.protocol.replica.FetchProducersResponse;
import io.tidemark.internal.protocol.replica.FetchRequest;
import io.tidemark.internal.protocol.replica.FetchResponse;
import io.tidemark.internal.protocol.replica.FetchResponse.AbortedTransaction;
import io.tidemark.internal.protocol.replica.FetchResponse.CurrentLeader;
import io.tidemark.internal.protocol.replica.FetchResponse.Diverging;
import io.tidemark.internal.protocol.replica.FetchSnapshotRequest;
import io.tidemark.internal.protocol.replica.FetchSnapshotResponse;
import io.tidemark.internal.protocol.replica.Fetcher;
import io.tidemark.internal.protocol.replica.ListOffsetsRequest;
import io.tidemark.internal.protocol.replica.ListOffsetsResponse;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochRequest;
import io.tidemark.internal.protocol.replica.OffsetsForLeaderEpochResponse;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.ReplicaRequest;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class WireSerializerTest {
  private static final PartitionId ID = new PartitionId(new UUID(7, 8), 3);
  private static final CurrentLeader LEADER = new CurrentLeader(2, 9);

  /** The manifests of the messages whose fields are followed by records or another payload. */
  private static final List<String> MANIFESTS_WITH_TRAILING_PAYLOAD =
      List.of("f", "P", "s", "T", "t", "M", "R", "r", "w", "C", "c", "b", "i");

  private static ActorTestKit kit;
  private static WireSerializer serializer;

  @BeforeAll
  static void start() {
    kit = ActorTestKit.create();
    serializer = new WireSerializer((ExtendedActorSystem) Adapter.toClassic(kit.system()));
  }

  @AfterAll
  static void stop() {
    kit.shutdownTestKit();
  }

  /** A request and a response of each kind, and some with what is special. */
  static Stream<ReplicaMessage.Data> messages() {
    Samples samples = new Samples(kit.createTestProbe().ref());
    return Stream.concat(
        samples.all(ReplicaMessage.Data.class).map(ReplicaMessage.Data.class::cast), special());
  }

  private static Stream<ReplicaMessage.Data> special() {
    TestProbe<ReplicaMessage.Data> probe = kit.createTestProbe();
    ByteBuffer bytes = ByteBuffer.wrap(new byte[] {1, 2, 3});
    FetchRequest follower =
        new FetchRequest(
            new Fetcher.Follower(
                /* replicaId= */ 1,
                /* brokerEpoch= */ 2,
                new UUID(3, 4),
                /* ackOffset= */ 5,
                /* logStartOffset= */ 6,
                /* highWatermark= */ 7,
                /* parked= */ true,
                /* hasWaitingConsumers= */ false,
                /* offsetsOnly= */ false),
            ID,
            /* leaderEpoch= */ 8,
            /* fetchOffset= */ 9,
            /* lastFetchedEpoch= */ 10,
            /* maxWaitMs= */ 11,
            /* minBytes= */ 12,
            /* maxBytes= */ 13);
    Fetcher catchingUp =
        new Fetcher.Follower(
            /* replicaId= */ 1,
            /* brokerEpoch= */ 2,
            /* directoryId= */ null,
            /* ackOffset= */ 5,
            /* logStartOffset= */ 6,
            /* highWatermark= */ 7,
            /* parked= */ false,
            /* hasWaitingConsumers= */ false,
            /* offsetsOnly= */ true);
    Fetcher consumer = new Fetcher.Consumer("rack-\u20ac", IsolationLevel.READ_COMMITTED);
    FetchResponse response =
        new FetchResponse(
            ErrorCode.NONE,
            /* highWatermark= */ 1,
            /* lastStableOffset= */ 2,
            /* logStartOffset= */ 3,
            new Diverging(4, 5),
            LEADER,
            List.of(new AbortedTransaction(6, 7)),
            /* preferredReadReplica= */ 8,
            bytes);
    FetchSnapshotRequest snapshot =
        new FetchSnapshotRequest(
            /* replicaId= */ 1,
            new UUID(3, 4),
            /* leaderEpoch= */ 5,
            FetchSnapshotRequest.LATEST,
            /* snapshotEpoch= */ -1,
            /* position= */ 8,
            /* maxBytes= */ 9);
    FetchSnapshotResponse piece =
        new FetchSnapshotResponse(
            ErrorCode.NONE,
            LEADER,
            /* snapshotEnd= */ 10,
            /* snapshotEpoch= */ 11,
            List.of(new Voter(1, new UUID(5, 6), "host-\u20ac:1")),
            /* size= */ 12,
            /* position= */ 13,
            bytes);
    return Stream.of(
        new ReplicaMessage.Ask(20, snapshot, probe.ref().narrow()),
        new ReplicaMessage.Reply(21, piece),
        new ReplicaMessage.Ask(1, follower, probe.ref().narrow()),
        new ReplicaMessage.Ask(
            2,
            FetchRequest.forConsumer(
                ID, /* leaderEpoch= */ 1, /* offset= */ 2, /* maxWaitMs= */ 3, /* maxBytes= */ 4),
            probe.ref().narrow()),
        new ReplicaMessage.Reply(3, response),
        new ReplicaMessage.Reply(3, response.withOriginalTimes(List.of(new DatedRange(9, 10, 11)))),
        new ReplicaMessage.Reply(
            3,
            response
                .with(new FetchResponse.Archived(12, 13))
                .withOriginalTimes(List.of(new DatedRange(9, 10, 11)))),
        new ReplicaMessage.Reply(4, FetchResponse.failed(ErrorCode.KAFKA_STORAGE_ERROR, 1, 2)),
        new ReplicaMessage.Ask(
            5,
            new ProduceRequest(ID, 4, Acks.ALL, bytes).withReceivedBatches(bytes),
            probe.ref().narrow()),
        new ReplicaMessage.Reply(
            6, new ProduceResponse(ErrorCode.CORRUPT_MESSAGE, -1, -1, LEADER, "why, and \u20ac")),
        new ReplicaMessage.Ask(7, new OffsetsForLeaderEpochRequest(ID, 1, 2), probe.ref().narrow()),
        new ReplicaMessage.Reply(
            8,
            new OffsetsForLeaderEpochResponse(
                ErrorCode.NONE,
                /* epoch= */ 1,
                /* endOffset= */ 2,
                /* logStartOffset= */ 3,
                /* logEndOffset= */ 4)),
        new ReplicaMessage.Ask(20, follower.withFetcher(catchingUp), probe.ref().narrow()),
        new ReplicaMessage.Ask(21, follower.withFetcher(consumer), probe.ref().narrow()),
        new ReplicaMessage.Reply(
            22, new FetchProducersResponse(ErrorCode.NONE, ByteBuffer.wrap(new byte[] {9, 5}))),
        new ReplicaMessage.Reply(23, FetchProducersResponse.failed(ErrorCode.FENCED_LEADER_EPOCH)),
        new ReplicaMessage.Reply(24, new ConfirmEpochResponse(ErrorCode.NONE, 1, 2)),
        new ReplicaMessage.Ask(
            9,
            new ListOffsetsRequest(ID, 1, ListOffsetsRequest.Position.AT_TIME, 77),
            probe.ref().narrow()),
        new ReplicaMessage.Reply(10, new ListOffsetsResponse(ErrorCode.NONE, 11, 12, LEADER)));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void a_message_survives_a_round_trip(ReplicaMessage.Data message) {
    byte[] bytes = serializer.toBinary(message);

    assertEquals(message, serializer.fromBinary(bytes, serializer.manifest(message)));
  }

  @ParameterizedTest
  @MethodSource("messages")
  void a_truncated_message_is_rejected(ReplicaMessage.Data message) {
    byte[] bytes = serializer.toBinary(message);

    for (int length = 0; length < bytes.length; length++) {
      byte[] truncated = java.util.Arrays.copyOf(bytes, length);
      assertThrows(
          RuntimeException.class,
          () -> serializer.fromBinary(truncated, serializer.manifest(message)));
    }
  }

  @Test
  void a_message_with_a_newer_version_is_rejected_with_the_version_in_the_error() {
    ReplicaMessage.Data message =
        new ReplicaMessage.Reply(1, OffsetsForLeaderEpochResponse.failed(ErrorCode.NONE));
    byte[] bytes = serializer.toBinary(message);
    bytes[0] = 9;

    IllegalArgumentException rejection =
        assertThrows(
            IllegalArgumentException.class,
            () -> serializer.fromBinary(bytes, serializer.manifest(message)));

    assertTrue(rejection.getMessage().contains("message has version 9"), rejection.getMessage());
  }

  /** As a later release would write it: with a field more behind those of today. */
  @ParameterizedTest
  @MethodSource("messages")
  void fields_of_a_later_release_are_skipped(ReplicaMessage.Data message) {
    ByteBuffer today = ByteBuffer.wrap(serializer.toBinary(message));
    int tail = DataMessageCodec.tailOf(message).remaining();
    boolean endsInRecords = MANIFESTS_WITH_TRAILING_PAYLOAD.contains(serializer.manifest(message));
    int end = today.limit() - (endsInRecords ? tail + Integer.BYTES : 0);
    int begin = fieldsIn(today, end);
    ByteBuffer later = ByteBuffer.allocate(today.limit() + Long.BYTES);

    // The leading zeros stand for empty optional fields, which a later release would have to write.
    later.put(today.slice(0, end)).putLong(7).put(today.slice(end, today.limit() - end));
    later.putInt(begin, end - begin - Integer.BYTES + Long.BYTES);

    assertEquals(message, serializer.fromBinary(later.array(), serializer.manifest(message)));
  }

  /** Where the length is that reaches to the end. */
  private static int fieldsIn(ByteBuffer message, int end) {
    int at = 1 + Long.BYTES;
    while (message.getInt(at) != end - at - Integer.BYTES) {
      at++;
    }
    return at;
  }

  @Test
  void a_remote_sender_cannot_set_the_fields_that_are_reserved_for_the_leaders_node() {
    var produce = new ProduceRequest(ID, Acks.ALL, ByteBuffer.allocate(1)).withExpectedOffset(7);

    assertEquals(ProduceRequest.ANY_OFFSET, ((ProduceRequest) received(produce)).expectedOffset());
    assertFalse(((ListOffsetsRequest) received(ListOffsetsRequest.probe(ID, 1))).latencyProbe());
  }

  private ReplicaRequest<?> received(ReplicaRequest<?> request) {
    TestProbe<ReplicaMessage.Data> probe = kit.createTestProbe();
    var sent = new ReplicaMessage.Ask(1, request, probe.ref().narrow());
    Object received = serializer.fromBinary(serializer.toBinary(sent), serializer.manifest(sent));
    return ((ReplicaMessage.Ask) received).request();
  }
}
