package io.tidemark.internal.cli.records;

import akka.actor.ActorSystem;
import akka.stream.Attributes;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.SinkQueueWithCancel;
import akka.stream.javadsl.Source;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.internal.cli.console.StandardStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Writes a stream of records to standard output, on the calling thread because a write can block. A
 * backlog is written in large blocks, and a single new record at once.
 *
 * @param patience how long to wait for the next record before failing, or null for no limit
 */
record RecordPrinter(RecordFormatter formatter, @Nullable Duration patience) {
  /** What a shell reports for a command that SIGPIPE has ended. */
  private static final int CLOSED_PIPE_EXIT_CODE = 141;

  private static final int BLOCK_BYTES = 1 << 20;
  private static final Duration IDLE_CHECK_INTERVAL = Duration.ofMillis(500);

  /** Prints until the stream ends or the output's reader has exited, and returns the exit code. */
  int print(Source<ConsumerRecord<byte[], byte[]>, ?> records, ActorSystem system)
      throws IOException, InterruptedException, ExecutionException {
    var blocks = inBlocks(records, system);
    OutputStream out = new BufferedOutputStream(System.out, BLOCK_BYTES);
    while (true) {
      var next = blocks.pull().toCompletableFuture();
      if (!awaitUnlessPipeCloses(next)) {
        return CLOSED_PIPE_EXIT_CODE;
      }
      Optional<List<ConsumerRecord<byte[], byte[]>>> block = next.get();
      if (block.isEmpty()) {
        return 0;
      }
      for (ConsumerRecord<byte[], byte[]> record : block.get()) {
        formatter.write(record, out);
        out.write('\n');
      }
      out.flush();
      if (System.out.checkError()) {
        if (StandardStream.OUTPUT.isPipe()) {
          return CLOSED_PIPE_EXIT_CODE;
        }
        throw new IOException(
            "the output is incomplete, because a write failed; is the disk full?");
      }
    }
  }

  private static SinkQueueWithCancel<List<ConsumerRecord<byte[], byte[]>>> inBlocks(
      Source<ConsumerRecord<byte[], byte[]>, ?> records, ActorSystem system) {
    return records
        .<List<ConsumerRecord<byte[], byte[]>>>batchWeighted(
            BLOCK_BYTES,
            it -> RecordSize.of(RecordSize.of(it.key()) + RecordSize.of(it.value()), it.headers()),
            first -> new ArrayList<>(List.of(first)),
            (block, record) -> {
              block.add(record);
              return block;
            })
        .runWith(
            Sink.<List<ConsumerRecord<byte[], byte[]>>>queue()
                .addAttributes(Attributes.inputBuffer(1, 1)),
            system);
  }

  /** Watches the pipe while it waits, or {@code consume | head} would hang on a quiet topic. */
  private boolean awaitUnlessPipeCloses(Future<?> next)
      throws IOException, InterruptedException, ExecutionException {
    for (Duration waited = Duration.ZERO;
        patience == null || waited.compareTo(patience) < 0;
        waited = waited.plus(IDLE_CHECK_INTERVAL)) {
      try {
        next.get(IDLE_CHECK_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        return true;
      } catch (TimeoutException e) {
        if (StandardStream.OUTPUT.isClosedPipe()) {
          return false;
        }
      }
    }
    throw new IOException(
        "the output is incomplete, because no record has arrived for %s s (tidemark.client.api-timeout). Check the cluster with 'tidemark status'"
            .formatted(patience.toSeconds()));
  }
}
