package io.tidemark.chaos.workload;

import static io.tidemark.chaos.workload.CheckedTopic.PARTITIONS;

import io.tidemark.bench.workload.RepeatingTask;
import io.tidemark.internal.cli.local.ProcessCluster;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The chaos test's workload for Kafka's older transaction protocol, in which a producer keeps its
 * epoch across transactions, like the Java client before 4.0. It checks that transactions are
 * atomic, and that a commit request on an abandoned connection commits no later transaction
 * (KAFKA-17754).
 *
 * <p>The workload aims at that fault. It pauses before it ends a transaction, so that an outage
 * usually hits the commit request. After a commit that needed a retry, it aborts all transactions
 * for as long as TCP may still retransmit the first copy. Otherwise it aborts every tenth.
 */
final class LegacyTransactionWorkload implements ChaosWorkload {
  private static final int ABORT_EVERY = 10;

  /** Much longer than the writes of a transaction take, even on a busy host. */
  private static final Duration PAUSE = Duration.ofSeconds(1);

  private static final Duration REQUEST_TIMEOUT =
      Duration.ofMillis(KafkaClientWorkload.REQUEST_TIMEOUT_MS);

  private TransactionTopic transactions;
  private String servers;
  private RepeatingTask writer;

  /** Null before the first transaction and after a failure. */
  private KafkaProducer<String, String> producer;

  private volatile long abortsUntilNanos = System.nanoTime();

  @Override
  public String name() {
    return "legacy";
  }

  @Override
  public void start(ProcessCluster cluster, OperationTimeline timeline) throws Exception {
    transactions = new TransactionTopic(cluster, name());
    servers = KafkaClientWorkload.prepareClients(cluster);
    writer = new RepeatingTask(name(), Duration.ofMillis(1), () -> runTransaction(timeline));
  }

  private void ensureProducer() throws ReflectiveOperationException {
    if (producer != null) {
      return;
    }
    producer =
        new KafkaProducer<>(
            Map.of(
                "bootstrap.servers",
                servers,
                "transactional.id",
                name(),
                "request.timeout.ms",
                KafkaClientWorkload.REQUEST_TIMEOUT_MS),
            new StringSerializer(),
            new StringSerializer());
    if (!clientVersion().startsWith("3.")) {
      // A later client has no setting for the protocol. It keeps the older protocol if it takes the
      // nodes' list of features, which offers the newer protocol, for outdated.
      Object manager = field(KafkaProducer.class, "transactionManager").get(producer);
      field(manager.getClass(), "latestFinalizedFeaturesEpoch").set(manager, Long.MAX_VALUE);
    }
    producer.initTransactions();
  }

  private String clientVersion() {
    return producer.metrics().values().stream()
        .filter(it -> it.metricName().name().equals("version"))
        .map(it -> it.metricValue().toString())
        .findAny()
        .orElseThrow();
  }

  private static Field field(Class<?> type, String name) throws NoSuchFieldException {
    Field field = type.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  private synchronized void runTransaction(OperationTimeline timeline) throws Exception {
    long startNanos = System.nanoTime();
    int sequenceNumber = transactions.nextSequenceNumber();
    boolean mayCommit = false;
    try {
      List<RecordMetadata> written = beginAndWrite(sequenceNumber, PARTITIONS);
      Thread.sleep(PAUSE.toMillis());
      mayCommit = sequenceNumber % ABORT_EVERY > 0 && System.nanoTime() - abortsUntilNanos > 0;
      if (mayCommit) {
        commit();
        written.forEach(
            it -> history(it.partition()).recordAcknowledgement(sequenceNumber, it.offset()));
      } else {
        producer.abortTransaction();
      }
      timeline.recordSuccess(0, startNanos);
    } catch (KafkaException | ExecutionException e) {
      // The next producer aborts the transaction, unless its commit is already decided.
      timeline.recordFailure(e);
      closeProducer();
    }
    for (int partition = 0; !mayCommit && partition < PARTITIONS; partition++) {
      history(partition).recordAbort(sequenceNumber);
    }
  }

  /** Begins a transaction, and writes one record to each of the first partitions. */
  private List<RecordMetadata> beginAndWrite(int sequenceNumber, int partitions) throws Exception {
    ensureProducer();
    producer.beginTransaction();
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (int partition = 0; partition < partitions; partition++) {
      sent.add(
          producer.send(
              new ProducerRecord<>(name(), partition, String.valueOf(sequenceNumber), "")));
    }
    List<RecordMetadata> written = new ArrayList<>();
    for (Future<RecordMetadata> each : sent) {
      written.add(each.get());
    }
    return written;
  }

  private void commit() {
    long startNanos = System.nanoTime();
    producer.commitTransaction();
    long durationNanos = System.nanoTime() - startNanos;
    if (durationNanos > REQUEST_TIMEOUT.toNanos()) {
      // TCP doubles its timeout, so it retransmits at most as much later as the outage has lasted.
      abortsUntilNanos = System.nanoTime() + durationNanos + PAUSE.toNanos();
    }
  }

  private PartitionHistory history(int partition) {
    return transactions.topic.history(partition);
  }

  private void closeProducer() {
    if (producer != null) {
      producer.close(Duration.ZERO);
      producer = null;
    }
  }

  /**
   * Commits a record to only one partition and records it as aborted, so that the check must report
   * a partial transaction and an unexpected record.
   */
  @Override
  public synchronized void plantViolations() throws Exception {
    int sequenceNumber = transactions.nextSequenceNumber();
    history(0).recordAbort(sequenceNumber);
    beginAndWrite(sequenceNumber, /* partitions= */ 1);
    producer.commitTransaction();
  }

  @Override
  public void stopAndCheck(ViolationLog violations) throws Exception {
    // Keep a transaction open for a commit request that may still be retransmitted.
    TimeUnit.NANOSECONDS.sleep(abortsUntilNanos - System.nanoTime());
    writer.stop();
    closeProducer();
    transactions.stopAndCheck(violations);
  }
}
