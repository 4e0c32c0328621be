package io.tidemark.internal.cli.local;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.client.PartitionReader;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicDescription;
import io.tidemark.internal.record.Record;
import io.tidemark.internal.record.RecordBatch;
import io.tidemark.internal.record.RecordBatches;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Checks that all replicas of a partition have the same content, as the demo and tests do after a
 * failover. It reads each replica through the client, and compares hashes of the raw batches,
 * including offsets and leader epochs.
 *
 * <p>Replicas of a compacted topic remove records at different times, so for such a topic it
 * compares the last value of each key instead. That needs memory for all keys, and works only if
 * the topic has no aborted transactions.
 */
public final class ReplicaContentComparison {
  private static final long CATCH_UP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(60);
  private static final String INCOMPLETE = "incomplete";

  private ReplicaContentComparison() {}

  /**
   * Returns whether all replicas of a partition have the same content. A replica that does not
   * catch up within a minute counts as different.
   *
   * @param endOffset the exclusive offset up to which the replicas are compared
   */
  public static boolean isIdentical(
      TidemarkClient client, TopicDescription topic, int partition, long endOffset)
      throws Exception {
    Set<Object> contents = new HashSet<>();
    boolean isCompacted =
        await(client.admin().describeTopicConfigs(topic.topic()))
            .getOrDefault("cleanup-policy", "")
            .contains("compact");
    for (int broker : topic.partitions().get(partition).replicas()) {
      PartitionReader reader = await(client.replicaReader(topic.topic(), partition, broker));
      contents.add(
          isCompacted ? hashLastValues(reader, endOffset) : hashBatches(reader, endOffset));
      reader.stop();
    }
    return contents.size() == 1 && !contents.contains(INCOMPLETE);
  }

  /**
   * Returns a hash of the replica's batches, or {@link #INCOMPLETE} if the replica does not reach
   * {@code endOffset}.
   */
  private static String hashBatches(PartitionReader reader, long endOffset) throws Exception {
    MessageDigest digest = sha256();
    long nextOffset =
        readBatches(reader, endOffset, batch -> digest.update(batch.buffer().duplicate()));
    return nextOffset < endOffset
        ? INCOMPLETE
        : HexFormat.of().formatHex(digest.digest()) + " up to " + nextOffset;
  }

  /**
   * Returns the offset and a hash of each key's last value, or {@link #INCOMPLETE} if the replica
   * does not reach {@code endOffset}.
   */
  private static Object hashLastValues(PartitionReader reader, long endOffset) throws Exception {
    Map<String, String> values = new HashMap<>();
    long nextOffset = readBatches(reader, endOffset, batch -> applyBatch(batch, endOffset, values));
    return nextOffset < endOffset ? INCOMPLETE : values;
  }

  /** Updates the hashes of the keys' last values from a batch. A tombstone removes its key. */
  private static void applyBatch(RecordBatch batch, long endOffset, Map<String, String> values) {
    for (Record record : batch.records()) {
      ByteBuffer key = record.key();
      ByteBuffer value = record.value();
      if (batch.isControl() || key == null || record.offset() >= endOffset) {
        continue;
      }
      if (value == null) {
        values.remove(hashOf(key));
      } else {
        values.put(hashOf(key), record.offset() + hashOf(value));
      }
    }
  }

  private static String hashOf(ByteBuffer bytes) {
    MessageDigest digest = sha256();
    digest.update(bytes);
    return HexFormat.of().formatHex(digest.digest());
  }

  /**
   * Passes the replica's batches to the callback, and returns the offset reached. That is below
   * {@code endOffset} if the replica has not caught up in time.
   */
  private static long readBatches(
      PartitionReader reader, long endOffset, Consumer<RecordBatch> onBatch) throws Exception {
    long deadlineNanos = System.nanoTime() + CATCH_UP_TIMEOUT_NANOS;
    long nextOffset = 0;
    while (nextOffset < endOffset && System.nanoTime() <= deadlineNanos) {
      PartitionReader.Batches response = await(reader.fetch(nextOffset));
      for (RecordBatch batch : RecordBatches.parse(response.records().duplicate())) {
        onBatch.accept(batch);
        nextOffset = batch.nextOffset();
      }
    }
    return nextOffset;
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every Java has SHA-256", e);
    }
  }
}
