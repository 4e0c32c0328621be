package io.tidemark.client.internal.core.producer;

import io.tidemark.client.ProducerRecord;
import io.tidemark.client.internal.core.producer.ProducerEffect.Failed;
import io.tidemark.client.internal.core.producer.ProducerEffect.RequestMetadata;
import io.tidemark.client.internal.core.producer.ProducerEffect.RequestProducerId;
import io.tidemark.client.internal.core.producer.ProducerEffect.SendBatch;
import io.tidemark.client.internal.core.producer.ProducerEffect.Succeeded;
import io.tidemark.common.Acks;
import io.tidemark.common.Compression;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.protocol.TransactionalProducer;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.PartitionState;
import io.tidemark.internal.protocol.replica.ProduceRequest;
import io.tidemark.internal.protocol.replica.ProduceResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * Lets the simulator's clients drive the real {@link ProducerCore}, which batches, sends and
 * retries records. It translates the core's effects into calls of a {@link Shell}. The caller
 * identifies each record by a number, its token.
 */
public final class SimProducer {

  /** The simulated client that sends the producer's requests and receives each record's outcome. */
  public interface Shell {
    void send(long requestId, int broker, ProduceRequest request);

    void succeeded(long token, int partition, long offset);

    void failed(long token, ErrorCode error, int partition, boolean mayBeWritten);

    void requestTopicMetadata();

    void requestProducerId(long requestId);
  }

  private final String topic;
  private final ProducerCore core;
  private final Shell shell;

  /** Gives a record its key before it is sent. */
  public UnaryOperator<ProducerRecord<ByteBuffer, ByteBuffer>> keyAssigner =
      UnaryOperator.identity();

  /**
   * Creates a producer for one topic, without linger time or compression.
   *
   * @param batchBytes the batch size; 1 gives each record its own batch, which maximizes the
   *     requests in flight
   */
  public SimProducer(
      String topic, Acks acks, int batchBytes, Duration deliveryTimeout, Shell shell) {
    ProducerCoreSettings settings =
        new ProducerCoreSettings(
            acks,
            batchBytes,
            Duration.ZERO,
            Compression.NONE,
            deliveryTimeout,

            // The same ratio as the defaults: a request timeout of 3 s for a delivery timeout of 2
            // minutes.
            Duration.ofMillis(Math.max(250, deliveryTimeout.toMillis() / 40)),
            Duration.ofMillis(40));
    this.topic = topic;
    this.core = new ProducerCore(topic, settings, 0);
    this.shell = shell;
  }

  public void send(long token, int partition, long timestamp, ByteBuffer value, long now) {
    ProducerRecord<ByteBuffer, ByteBuffer> record =
        new ProducerRecord<>(topic, partition, timestamp, null, value, List.of());
    execute(core.send(ProducerFixture.outgoing(keyAssigner.apply(record), token), now));
  }

  public void handleProduceResponse(long requestId, ProduceResponse response, long now) {
    execute(core.handleProduceResponse(requestId, response, now));
  }

  public void handleTopicMetadata(
      UUID topic, int maxBatchBytes, List<PartitionState> partitions, long now) {
    execute(core.handleMetadata(topic, maxBatchBytes, partitions, now));
  }

  public void begin(TransactionalProducer producer) {
    core.beginTransaction(producer);
  }

  public void handleProducerIdResponse(long requestId, ControllerResponse response, long now) {
    execute(core.handleProducerIdResponse(requestId, response, now));
  }

  public void timePassed(long now) {
    execute(core.handleTimePassed(now));
  }

  public boolean isIdle() {
    return core.isIdle();
  }

  private void execute(List<ProducerEffect> effects) {
    for (ProducerEffect effect : effects) {
      if (effect instanceof SendBatch send) {
        shell.send(send.requestId(), send.leaderId(), send.request());
      } else if (effect instanceof Succeeded success) {
        List<Long> tokens = ProducerFixture.numbers(success.records());
        for (int i = 0; i < tokens.size(); i++) {
          shell.succeeded(tokens.get(i), success.partition(), success.offset(i));
        }
      } else if (effect instanceof Failed failure) {
        for (long token : ProducerFixture.numbers(failure.records())) {
          shell.failed(token, failure.error(), failure.partition(), failure.mayBeWritten());
        }
      } else if (effect instanceof RequestMetadata) {
        shell.requestTopicMetadata();
      } else if (effect instanceof RequestProducerId request) {
        shell.requestProducerId(request.requestId());
      }
    }
  }
}
