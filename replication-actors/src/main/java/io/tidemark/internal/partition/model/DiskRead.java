package io.tidemark.internal.partition.model;

import io.tidemark.internal.log.LogState;
import io.tidemark.internal.replication.ReplicaEffect;
import java.util.List;

/**
 * Describes a read from a replica's log files that a request, such as a fetch, needs. {@link
 * DiskReadQueue} compares these descriptions so that identical requests, typically retries, share
 * one read instead of adding load to a slow disk.
 *
 * <p>The log may have grown by the time a request is retried, so the end of the log is not part of
 * the key. A truncation or a compaction pass changes existing records, and therefore also the key.
 *
 * @param key identifies what is read, for example a fetch's start offset and maximum size. Only
 *     reads with equal keys can be shared
 * @param limit the read may return only records below this offset
 * @param maxWaitMs the time after which the sender has either repeated its request or given up
 */
public record DiskRead(List<Object> key, long limit, int maxWaitMs) {

  /** Fetches and searches do not state their timeout, so this is the default of Kafka's clients. */
  private static final int DEFAULT_WAIT_MS = 30_000;

  public static DiskRead of(ReplicaEffect.ReadAndRespond fetch) {
    var parameters =
        List.of(fetch.fromOffset(), fetch.maxBytes(), fetch.zeroCopy(), fetch.readsCommitted());
    return new DiskRead(keyOf(fetch.log(), parameters), fetch.limitOffset(), DEFAULT_WAIT_MS);
  }

  public static DiskRead of(ReplicaEffect.SearchAndRespond search) {
    var parameters = List.of(search.timestamp(), search.log().startOffset());
    return new DiskRead(keyOf(search.log(), parameters), search.limitOffset(), DEFAULT_WAIT_MS);
  }

  public static DiskRead of(ReplicaEffect.ReadStreamAndRespond read) {
    return new DiskRead(keyOf(read.log(), read.walk()), read.walk().offset() + 1, read.maxWaitMs());
  }

  /**
   * Builds a key from the read's parameters. The key changes whenever the log is compacted or
   * truncated.
   */
  private static List<Object> keyOf(LogState log, Object parameters) {
    return List.of(log.compaction().passEndSequenceNr(), log.layout().truncations(), parameters);
  }

  /** Returns a read that is shared only with reads in an equal scope, such as the same log. */
  public DiskRead scopedTo(Object scope) {
    return new DiskRead(List.of(scope, key), limit, maxWaitMs);
  }
}
