package io.tidemark.benchmark;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;

/**
 * Measures the read throughput of a system with which Tidemark is compared, currently Kafka. {@link
 * #prepare} fills a topic once, and each call of {@link #measure} lets one consumer read that topic
 * repeatedly for a fixed time.
 */
final class BacklogRun {
  private static final int WRITE_SECONDS = 300;

  private final Plan plan;
  private final Peer peer;
  private final AtomicReference<Throwable> failure = new AtomicReference<>();
  private final LongAdder read = new LongAdder();

  private BacklogRun(Plan plan, Peer peer) {
    this.plan = plan;
    this.peer = peer;
  }

  static void prepare(Plan plan, Peer peer) throws Exception {
    new BacklogRun(plan, peer).write();
  }

  static Measurement measure(Plan plan, Peer peer, Nodes nodes) throws Exception {
    BacklogRun run = new BacklogRun(plan, peer);
    Thread reader = new Thread(run::read, "reader");
    reader.setDaemon(true);
    reader.start();
    while (run.read.sum() == 0) {
      run.check();
      TimeUnit.MILLISECONDS.sleep(1);
    }
    Load.sleepUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(plan.warmUp));
    CpuUsage cpuBefore = CpuUsage.of(nodes);
    long before = run.read.sum();
    Load.sleepUntil(System.nanoTime() + TimeUnit.SECONDS.toNanos(plan.seconds));
    long records = run.read.sum() - before;
    CpuUsage cpu = CpuUsage.of(nodes).since(cpuBefore);
    reader.interrupt();
    reader.join();
    run.check();
    return Measurement.ofReading(plan, records, cpu);
  }

  private void write() throws Exception {
    int requests = plan.backlogRecords();
    CountDownLatch unanswered = new CountDownLatch(requests);
    for (int i = 0; i < requests; i++) {
      peer.send(
          i % plan.partitions,
          failed -> {
            if (failed != null) {
              failure.compareAndSet(null, failed);
            }
            unanswered.countDown();
          });
    }
    if (!unanswered.await(WRITE_SECONDS, TimeUnit.SECONDS)) {
      throw new IllegalStateException(
          "%s requests were not answered within %s s"
              .formatted(unanswered.getCount(), WRITE_SECONDS));
    }
    check();
  }

  private void read() {
    try {
      peer.read(peer.stored(), read::increment);
    } catch (Exception e) {
      failure.compareAndSet(null, e);
    }
  }

  private void check() {
    if (failure.get() != null) {
      throw new IllegalStateException("a request has failed", failure.get());
    }
  }
}
