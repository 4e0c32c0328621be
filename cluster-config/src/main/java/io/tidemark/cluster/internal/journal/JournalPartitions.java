package io.tidemark.cluster.internal.journal;

import io.tidemark.internal.protocol.replica.ReadStreamResponse;
import io.tidemark.internal.protocol.replica.SessionRequest;
import io.tidemark.internal.stream.StreamHead;
import io.tidemark.internal.stream.StreamWalk;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The partitions of the journal's topic. Commands and heads of one partition take effect in the
 * order of the calls. After a failed command, it is unknown whether it took effect.
 */
public interface JournalPartitions {
  JournalTopic journal();

  /** Runs a command once, however often it is sent. */
  CompletionStage<JournalCommand.Result> run(int partition, JournalCommand command);

  /** A linearizable read. */
  CompletionStage<StreamHead> head(int partition, String key);

  /**
   * Reads the next page of a scan.
   *
   * @param kind READ, READ_LOCAL, or WATCH, which waits some seconds for a record at the position
   */
  CompletionStage<ScanPage> scan(SessionRequest.Kind kind, int partition, ScanRequest scan);

  /** Reads from any replica that has committed the walk's offset. */
  CompletionStage<ReadStreamResponse> read(int partition, StreamWalk walk);

  /** Runs the load of a large value when the node has memory for it. Loads must not nest. */
  default <T> CompletionStage<T> withMemory(long bytes, Supplier<CompletionStage<T>> load) {
    return load.get();
  }

  /** The size that the records of one command can have, in bytes. */
  int maxBytes();

  /** The broker ID that records name as their writer. */
  int node();
}
