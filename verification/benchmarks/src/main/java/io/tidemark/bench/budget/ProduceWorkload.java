package io.tidemark.bench.budget;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import akka.actor.typed.ActorSystem;
import com.typesafe.config.ConfigFactory;
import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.RecordMetadata;
import io.tidemark.client.TidemarkClient;
import io.tidemark.internal.cli.local.ProcessCluster;
import io.tidemark.serialization.Serializer;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;

/**
 * The workloads {@code lone} and {@code batches} of the performance regression check {@code bench
 * budget}, which count the cost of producing a 1 KiB record. Records go to one partition in batches
 * of a fixed size, and each batch is acknowledged before the next is sent.
 */
final class ProduceWorkload implements BudgetWorkload {
  static final int RECORD_BYTES = 1_024;

  private final String name;
  private final int batches;
  private final int recordsPerBatch;
  private final byte[] value = new byte[RECORD_BYTES];
  private Producer<ByteBuffer, ByteBuffer> producer;
  private Executor sendingThread = Runnable::run;

  private ProduceWorkload(String name, int batches, int recordsPerBatch) {
    this.name = name;
    this.batches = batches;
    this.recordsPerBatch = recordsPerBatch;
  }

  static ProduceWorkload lone() {
    return new ProduceWorkload("lone", 600, 1);
  }

  /** A run fills a segment file and two write-ahead files, so that each run pays for new ones. */
  static ProduceWorkload batches(String name) {
    return new ProduceWorkload(name, 1_078, 60);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public void prepare(ProcessCluster cluster) throws Exception {
    await(cluster.client().createTopic(name, 1, cluster.nodes().count(), Map.of()));
    cluster.awaitInSync("topic ready", name);
    TidemarkClient client = cluster.client();
    if (recordsPerBatch > 1) {
      // A producer sends whatever records it has when its actor runs. That actor cannot run while
      // its only thread is sending, so each batch has exactly the intended size.
      ActorSystem<Void> system = newSystemWithOneThread(cluster);
      sendingThread = system.executionContext();
      client = TidemarkClient.connect(system, cluster.nodes().clientAddresses());
    }
    producer =
        Producer.create(
            ProducerSettings.create(
                client, Serializer.byteBuffer(), (String to, ByteBuffer shared) -> shared));
  }

  private static ActorSystem<Void> newSystemWithOneThread(ProcessCluster cluster) {
    ActorSystem<Void> system =
        ProcessCluster.newClientSystem(
            ConfigFactory.parseString(
                    "akka.actor.default-dispatcher.fork-join-executor.parallelism-max = 1")
                .withFallback(cluster.system().settings().config()));
    Runnable terminate = system::terminate;
    cluster.system().classicSystem().registerOnTermination(terminate);
    return system;
  }

  @Override
  public long run() throws Exception {
    for (int batch = 0; batch < batches; batch++) {
      await(CompletableFuture.supplyAsync(this::sendBatch, sendingThread).thenCompose(it -> it));
    }
    return (long) batches * recordsPerBatch;
  }

  /** Sends the records of one batch, and returns the result of the last. */
  private CompletionStage<RecordMetadata> sendBatch() {
    CompletionStage<RecordMetadata> last = null;
    for (int i = 0; i < recordsPerBatch; i++) {
      last = producer.send(new ProducerRecord<>(name, 0, null, ByteBuffer.wrap(value)));
    }
    return last;
  }
}
