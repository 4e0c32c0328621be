package io.tidemark.chaos.workload;

import static io.tidemark.chaos.workload.CheckedTopic.PARTITIONS;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.workload.RepeatingTask;
import io.tidemark.client.Producer;
import io.tidemark.client.RecordMetadata;
import io.tidemark.client.TransactionResult;
import io.tidemark.internal.cli.local.ProcessCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The chaos test's workload for transactions, which checks that they are atomic and that a {@code
 * read_committed} consumer sees no aborted record. Each transaction writes one record to every
 * partition, and every fifth is aborted on purpose after its records have been written.
 *
 * <p>The reported latency is the time until a commit. After a failure, it counts from the start of
 * the first failed transaction.
 */
final class TransactionWorkload implements ChaosWorkload {
  private static final int ABORT_EVERY = 5;
  private static final RuntimeException DELIBERATE_ABORT =
      new IllegalStateException("aborted on purpose");

  private TransactionTopic transactions;
  private CheckedTopic topic;
  private Producer<String, String> producer;
  private RepeatingTask writer;
  private boolean isRetry;
  private long startedAtNanos;

  @Override
  public String name() {
    return "transactions";
  }

  @Override
  public void start(ProcessCluster cluster, OperationTimeline timeline) throws Exception {
    transactions = new TransactionTopic(cluster, name());
    topic = transactions.topic;
    producer = Producer.create(CheckedTopic.producerSettings(cluster).withTransactionalId(name()));
    writer = new RepeatingTask(name(), Duration.ofMillis(100), () -> runTransaction(timeline));
  }

  private synchronized void runTransaction(OperationTimeline timeline) {
    startedAtNanos = isRetry ? startedAtNanos : System.nanoTime();
    int sequenceNumber = transactions.nextSequenceNumber();
    List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
    TransactionResult result =
        producer
            .transactAsync(
                transaction -> {
                  for (int i = 0; i < PARTITIONS; i++) {
                    sent.add(
                        transaction.send(topic.newRecord(i, sequenceNumber)).toCompletableFuture());
                  }
                  return sequenceNumber % ABORT_EVERY > 0
                      ? CompletableFuture.completedFuture(null)
                      : CompletableFuture.allOf(sent.toArray(new CompletableFuture<?>[0]))
                          .thenCompose(written -> CompletableFuture.failedFuture(DELIBERATE_ABORT));
                })
            .toCompletableFuture()
            .join();
    boolean isCommitted = result instanceof TransactionResult.Committed;
    for (int i = 0; i < PARTITIONS; i++) {
      if (isCommitted) {
        topic.history(i).recordAcknowledgement(sequenceNumber, sent.get(i).join().offset());
      } else if (result instanceof TransactionResult.Aborted) {
        topic.history(i).recordAbort(sequenceNumber);
      }
    }
    boolean hasFailed =
        !isCommitted && !result.equals(new TransactionResult.Aborted(DELIBERATE_ABORT));
    if (isCommitted) {
      timeline.recordSuccess(0, startedAtNanos);
    } else if (hasFailed) {
      timeline.recordFailure(result);
    }
    isRetry = hasFailed || !isCommitted && isRetry;
  }

  /**
   * Commits a record to only one partition and records it as aborted, so that the check must report
   * a partial transaction and an unexpected record.
   */
  @Override
  public synchronized void plantViolations() throws Exception {
    int sequenceNumber = transactions.nextSequenceNumber();
    topic.history(0).recordAbort(sequenceNumber);
    await(producer.transact(transaction -> transaction.send(topic.newRecord(0, sequenceNumber))));
  }

  @Override
  public void stopAndCheck(ViolationLog violations) throws Exception {
    writer.stop();
    await(producer.close());
    transactions.stopAndCheck(violations);
  }
}
