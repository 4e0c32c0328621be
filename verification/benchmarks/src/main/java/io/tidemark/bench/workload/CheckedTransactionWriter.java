package io.tidemark.bench.workload;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.stream.javadsl.Sink;
import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.Transaction;
import io.tidemark.client.TransactionResult;
import io.tidemark.common.Acks;
import io.tidemark.common.IsolationLevel;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Runs one transaction after another for {@code bench transactions}, and remembers which were
 * committed. Each transaction writes its sequence number as a record key to every partition. At the
 * end, a {@code read_committed} reader must find each committed number exactly once per partition,
 * and no other number.
 */
public final class CheckedTransactionWriter {
  private static final RuntimeException ON_PURPOSE =
      new IllegalStateException("aborted on purpose");

  private final Producer<ByteBuffer, ByteBuffer> producer;
  private final String topic;
  private final int partitions;
  private final byte[] value;
  private final AckRecorder commits;
  private final BitSet committed = new BitSet();
  private final BitSet aborted = new BitSet();
  private final CompletableFuture<Void> ended = new CompletableFuture<>();
  private volatile boolean aborting;
  private volatile boolean stopped;

  public CheckedTransactionWriter(
      Producer<ByteBuffer, ByteBuffer> producer,
      String topic,
      LoadOptions load,
      AckRecorder commits) {
    this.producer = producer;
    this.topic = topic;
    this.partitions = load.partitions();
    this.value = new byte[load.size()];
    this.commits = commits;
    run(0);
  }

  public void abortSome() {
    aborting = true;
  }

  private void run(int number) {
    long since = System.nanoTime();
    producer
        .transactAsync(transaction -> write(transaction, number))
        .thenAccept(
            result -> {
              if (result instanceof TransactionResult.Committed) {
                committed.set(number);
                commits.acknowledged(0, since, System.nanoTime());
              } else if (result.equals(new TransactionResult.Aborted(ON_PURPOSE))) {
                aborted.set(number);
              } else {
                commits.failed(result.toString());
                stopped = true;
              }
              if (stopped) {
                ended.complete(null);
              } else {
                run(number + 1);
              }
            });
  }

  private CompletionStage<?> write(Transaction<ByteBuffer, ByteBuffer> transaction, int number) {
    CompletionStage<?> last = null;
    for (int i = 0; i < partitions; i++) {
      last =
          transaction.send(
              new ProducerRecord<>(
                  topic,
                  i,
                  ByteBuffer.allocate(Integer.BYTES).putInt(0, number),
                  ByteBuffer.wrap(value)));
    }
    return aborting && number % 5 == 0
        ? last.thenCompose(written -> CompletableFuture.failedFuture(ON_PURPOSE))
        : CompletableFuture.completedFuture(null);
  }

  public void stopAndCheck(BenchCluster bench, RunResults figures) throws Exception {
    stopped = true;
    await(ended);
    long lost = 0;
    long duplicates = 0;
    long uncommitted = 0;
    for (int i = 0; i < partitions; i++) {
      long end =
          await(await(bench.client().reader(topic, i, IsolationLevel.READ_UNCOMMITTED)).latest());
      PartitionReader reader =
          await(bench.client().reader(topic, i, IsolationLevel.READ_COMMITTED));
      List<Integer> read =
          await(
              reader
                  .source(0, end)
                  .map(it -> it.key().duplicate().getInt())
                  .runWith(Sink.seq(), bench.processes().system()));
      Set<Integer> distinct = new HashSet<>(read);
      lost += committed.stream().filter(number -> !distinct.contains(number)).count();
      duplicates += read.size() - distinct.size();
      uncommitted += distinct.stream().filter(number -> !committed.get(number)).count();
    }
    new RecordCountCheck(lost, duplicates).addTo(figures, Acks.ALL, commits);
    figures
        .add("aborted", "aborted on purpose", aborted.cardinality(), 0)
        .add("uncommittedSeen", "uncommitted records seen", uncommitted, 0)
        .faultIf(uncommitted > 0, uncommitted + " uncommitted records were read");
  }
}
