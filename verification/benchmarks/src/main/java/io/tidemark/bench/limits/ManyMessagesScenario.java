package io.tidemark.bench.limits;

import static io.tidemark.internal.cli.local.BlockingRequests.await;

import io.tidemark.bench.harness.AckRecorder;
import io.tidemark.bench.harness.BenchCluster;
import io.tidemark.bench.harness.MeasurementWindow;
import io.tidemark.bench.harness.RunResults;
import io.tidemark.bench.machines.WalletTransferLoad;
import io.tidemark.bench.machines.WalletsExtension;
import io.tidemark.client.PartitionReader;

/**
 * Checks, for {@code bench limits}, that delivered messages between state machines leave nothing
 * behind. A fixed set of state machines exchanges millions of messages, and neither the nodes'
 * heaps nor the compacted log may grow with the number of messages.
 */
final class ManyMessagesScenario implements LargeStateScenario {
  private static final int MAX_MORE_HEAP_MIB = 8;

  /** Two wallets for each caller, with a snapshot and the events that do not outweigh it yet. */
  private static final int RECORDS_PER_CALLER = 2 * 64;

  private final BenchCluster bench;
  private final RunResults figures;
  private final int messages;
  private final int callers;
  private final AckRecorder tally = new AckRecorder(1);
  private WalletTransferLoad transfers;

  ManyMessagesScenario(BenchCluster bench, RunResults figures, int messages) {
    this.bench = bench;
    this.figures = figures;
    this.messages = messages;
    // More callers improve batching. However, each must send far more messages than the log may
    // keep for its wallets, or a leak would go unnoticed.
    this.callers = Math.max(256, Math.min(2_000, messages / 5_000));
  }

  @Override
  public void fill() throws Exception {
    transfers =
        new WalletTransferLoad(
            bench.processes(),
            WalletTransferLoad.Mode.RATE,
            callers,
            (caller, startedAt) -> tally.acknowledged(0, startedAt, System.nanoTime()),
            tally::failed);
    transfers.start();
    long early = heapAfter(messages / 10);
    transfers.start();
    long more = heapAfter(messages) - early;
    figures
        .add("moreHeapMiB", "more heap than after a tenth, MiB", more, 0)
        .faultIf(more > MAX_MORE_HEAP_MIB, "the heap has grown by %s MiB".formatted(more));
  }

  /** Waits for this many messages, and returns the largest live heap of any node, in MiB. */
  private long heapAfter(int count) throws Exception {
    while (tally.acknowledged() < count) {
      MeasurementWindow.awaitMoreThan(tally.acknowledged(), bench, tally);
      if (tally.failed() > 0) {
        throw new IllegalStateException("a request failed: " + tally.firstFailure());
      }
      bench.progress().show("messages", tally.acknowledged(), messages);
    }
    check();
    await(bench.client().admin().compact(WalletsExtension.TOPIC));
    long heap = 0;
    for (int id : BenchCluster.IDS) {
      heap = Math.max(heap, bench.processCountsOf(id, true).heapBytes() >> 20);
    }
    return heap;
  }

  @Override
  public void check() throws Exception {
    WalletTransferLoad.Faults faults = transfers.stopAndCheck();
    figures.faultIf(faults.lost() + faults.duplicates() > 0, "messages: " + faults);
  }

  @Override
  public void finish() throws Exception {
    long records = recordsAfterPass();
    int allowed = callers * RECORDS_PER_CALLER;
    figures
        .add("compactedRecords", "records in the compacted log", records, 0)
        .faultIf(records > allowed, "the log keeps over %s records".formatted(allowed));
  }

  private long recordsAfterPass() throws Exception {
    int partitions =
        bench.processes().awaitInSync("in sync", WalletsExtension.TOPIC).partitions().size();
    await(bench.client().admin().compact(WalletsExtension.TOPIC));
    long records = 0;
    for (int i = 0; i < partitions; i++) {
      PartitionReader reader = await(bench.client().reader(WalletsExtension.TOPIC, i));
      records +=
          await(
              reader
                  .source(await(reader.earliest()), await(reader.latest()))
                  .runFold(0L, (count, it) -> count + 1, bench.processes().system()));
      reader.stop();
    }
    return records;
  }
}
