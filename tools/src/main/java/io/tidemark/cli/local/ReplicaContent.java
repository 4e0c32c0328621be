package io.tidemark.cli.local;

import static io.tidemark.cli.local.BlockingCalls.await;

import io.tidemark.client.PartitionReader;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.record.RecordBatch;
import io.tidemark.record.RecordBatches;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** Compares a partition's replicas, byte for byte, offsets and epochs included. */
public final class ReplicaContent {
  private static final long CATCH_UP_NANOS = TimeUnit.SECONDS.toNanos(60);

  private ReplicaContent() {}

  /**
   * @param end the offset up to which they are compared
   */
  public static boolean isIdentical(
      TidemarkClient client, TopicDescription topic, int partition, long end) throws Exception {
    Set<String> contents = new HashSet<>();
    for (int broker : topic.partitions().get(partition).replicas()) {
      PartitionReader reader = await(client.replicaReader(topic.topic(), partition, broker));
      contents.add(contentOf(reader, end));
      reader.close();
    }
    return contents.size() == 1;
  }

  private static String contentOf(PartitionReader reader, long end) throws Exception {
    MessageDigest digest = sha256();
    long until = System.nanoTime() + CATCH_UP_NANOS;
    long next = 0;
    while (next < end) {
      PartitionReader.Batches response = await(reader.fetch(next));
      for (RecordBatch batch : RecordBatches.list(response.records().duplicate())) {
        digest.update(batch.buffer().duplicate());
        next = batch.nextOffset();
      }
      if (System.nanoTime() > until) {
        return "incomplete at offset " + next;
      }
    }
    return HexFormat.of().formatHex(digest.digest()) + " up to " + next;
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }
}
