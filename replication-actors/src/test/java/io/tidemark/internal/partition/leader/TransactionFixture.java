package io.tidemark.internal.partition.leader;

import static io.tidemark.internal.partition.ScenarioBatches.TIMESTAMP;
import static io.tidemark.internal.partition.leader.LeaderFixture.EPOCH;
import static io.tidemark.internal.replication.ReplicaScenario.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.partition.model.ReplicaInput;
import io.tidemark.internal.partition.model.ReplicaMemoryAccount;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import io.tidemark.internal.protocol.replica.TransactionResponse;
import io.tidemark.internal.protocol.replica.WriteMarkerRequest;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatchBuilder;
import io.tidemark.internal.record.TransactionMarker;
import io.tidemark.internal.replication.ReplicaEffect;
import io.tidemark.internal.replication.ReplicaSettings;
import java.nio.ByteBuffer;
import java.util.List;

/** A leader's {@link PartitionTransactions}, for which the test plays producers and coordinator. */
final class TransactionFixture {
  static final long PRODUCER_ID = 9;
  static final int COORDINATOR_EPOCH = 5;
  static final TransactionalProducer PRODUCER = producer(PRODUCER_ID, /* epoch= */ 0);
  static final TransactionalProducer LEGACY_PRODUCER = legacyProducer(PRODUCER_ID);

  final PartitionTransactions transactions;

  /** Whether the coordinator's confirmations say that the producer may have aborted before. */
  boolean mayHaveAborted;

  private final LeaderFixture fixture;
  private final PendingProduces produces;

  TransactionFixture(LeaderFixture fixture, ReplicaSettings settings) {
    this.fixture = fixture;
    var memory = new ReplicaMemoryAccount(MemoryBudget.unlimited(), "orders");
    produces =
        new PendingProduces(
            fixture.leader,
            fixture.isr,
            settings,
            fixture.writer,
            new UnknownProducerPolicy(),
            memory);
    transactions = new PartitionTransactions(produces, settings, fixture.requestIds);
  }

  static TransactionalProducer producer(long id, int epoch) {
    return new TransactionalProducer("payments-" + id, id, (short) epoch, /* legacy= */ false);
  }

  static TransactionalProducer legacyProducer(long id) {
    return new TransactionalProducer("payments-" + id, id, (short) 0, /* legacy= */ true);
  }

  static ByteBuffer transactionalBatch(TransactionalProducer producer, int sequence) {
    var builder = new RecordBatchBuilder(Compression.NONE, 64);
    builder.append(TIMESTAMP, /* key= */ null, ByteBuffer.allocate(1), List.of());
    return builder
        .setProducer(producer.producerId(), producer.epoch(), sequence)
        .buildTransactional();
  }

  /** Sends a transactional batch with one record, and returns the request's token. */
  long produce(TransactionalProducer producer, int sequence) {
    return produce(Acks.ALL, transactionalBatch(producer, sequence), producer);
  }

  long produce(Acks acks, ByteBuffer batch, TransactionalProducer producer) {
    var request = new ProduceRequest(PARTITION, EPOCH, acks, batch, producer);
    ReplicaInput.RequestReceived received = fixture.receive(request);
    transactions.handleProduce(
        new ValidatedProduce(received, request, RecordBatch.at(batch, batch.position())),
        fixture.step());
    return received.token();
  }

  /** Opens a transaction with one record, and completes the write. */
  void begin(TransactionalProducer producer, int sequence) {
    long write = produce(producer, sequence);
    confirm(verificationId());
    assertEquals(ErrorCode.NONE, fixture.errorOf(write));
  }

  /** Returns the ID of the only request to the coordinator since the last call. */
  long verificationId() {
    var requests = fixture.drain(ReplicaEffect.VerifyTransaction.class);
    assertThat(requests).hasSize(1);
    return requests.get(0).requestId();
  }

  /** Lets the coordinator confirm a transaction, and completes the resulting writes. */
  void confirm(long verificationId) {
    var response =
        new TransactionResponse.Accepted(
            ErrorCode.NONE,
            PRODUCER_ID,
            PRODUCER.epoch(),
            COORDINATOR_EPOCH,
            /* transaction= */ 1,
            mayHaveAborted);
    transactions.handleVerificationResponse(verificationId, response, fixture.step());
    completeWrites();
  }

  void reject(long verificationId, ErrorCode error) {
    transactions.handleVerificationResponse(
        verificationId, new TransactionResponse.Failed(error, "rejected"), fixture.step());
  }

  /** Sends the marker that ends the transaction of {@link #PRODUCER} and increases its epoch. */
  long writeMarker(int coordinatorEpoch) {
    var marker =
        new TransactionMarker(
            PRODUCER_ID, (short) (PRODUCER.epoch() + 1), /* commit= */ true, coordinatorEpoch);
    return send(new WriteMarkerRequest(PARTITION, marker, /* legacy= */ false));
  }

  /** Sends the marker that ends this transaction of {@link #LEGACY_PRODUCER}. */
  long writeLegacyMarker(long transaction) {
    var marker =
        new TransactionMarker(
            PRODUCER_ID,
            LEGACY_PRODUCER.epoch(),
            /* commit= */ false,
            COORDINATOR_EPOCH,
            transaction);
    return send(new WriteMarkerRequest(PARTITION, marker, /* legacy= */ true));
  }

  private long send(WriteMarkerRequest request) {
    ReplicaInput.RequestReceived received = fixture.receive(request);
    transactions.handleWriteMarker(received, request, fixture.step());
    return received.token();
  }

  /** Writes all accepted batches, and responds to the requests whose batches are committed. */
  void completeWrites() {
    while (fixture.writer.isBusy()) {
      fixture.flush();
      produces.maybeStartWrite(fixture.step());
    }
    produces.completeAcknowledged(fixture.step());
  }

  /** Returns the offset with which a successful request was acknowledged. */
  long offsetOf(long token) {
    assertEquals(ErrorCode.NONE, fixture.errorOf(token));
    return ((ProduceResponse) fixture.responseTo(token)).baseOffset();
  }

  void advanceMs(long millis) {
    fixture.advanceMs(millis);
    transactions.handleTimePassed(fixture.step());
  }
}
