package io.tidemark.chaos.workload;

import static io.tidemark.chaos.workload.CheckedTopic.PARTITIONS;
import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.stream.javadsl.Sink;
import io.tidemark.client.Consumer;
import io.tidemark.client.Subscriptions;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.cli.local.ProcessCluster;
import java.util.BitSet;

/**
 * The topic of a workload whose transactions write one record to every partition. It runs a {@code
 * read_committed} consumer, and finally checks that each transaction is visible in all partitions
 * or in none.
 */
final class TransactionTopic {
  final CheckedTopic topic;
  private final Consumer.DrainingControl<?> reader;

  TransactionTopic(ProcessCluster cluster, String name) throws Exception {
    topic = new CheckedTopic(cluster, name);
    reader =
        Consumer.plainSource(
                CheckedTopic.consumerSettings(cluster)
                    .withGroupId(name)
                    .withIsolationLevel(IsolationLevel.READ_COMMITTED),
                Subscriptions.topics(name))
            .toMat(Sink.foreach(topic::recordDelivery), Consumer::createDrainingControl)
            .run(cluster.system());
  }

  /** Returns the sequence number that the next transaction's records have in all partitions. */
  int nextSequenceNumber() {
    int sequenceNumber = 0;
    for (int partition = 0; partition < PARTITIONS; partition++) {
      sequenceNumber = topic.history(partition).nextSequenceNumber();
    }
    return sequenceNumber;
  }

  /** Checks the topic and stops the consumer. Call it after the producer has closed. */
  void stopAndCheck(ViolationLog violations) throws Exception {
    topic.check(violations);
    BitSet partial = topic.partiallyStoredSequenceNumbers();
    violations.add(
        ViolationKind.PARTIAL, partial.cardinality(), "transaction " + partial.nextSetBit(0));
    await(reader.drainAndShutdown());
  }
}
