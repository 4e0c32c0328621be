package io.tidemark.benchmark;

import com.sun.management.OperatingSystemMXBean;
import io.tidemark.bench.callers.CallerLoad;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;

/**
 * Generates the load for one benchmark run against Kafka, SOFAJRaft or etcd, and measures
 * throughput, latency and CPU time. One thread sends requests to the partitions round-robin, as
 * fast as possible. Afterwards, the number of stored records is compared with the number
 * acknowledged.
 */
final class Load {
  private static final long LONGEST_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration ANSWER_TIME = Duration.ofSeconds(30);

  private final Plan plan;
  private final Peer peer;

  /** Limits the requests to state machines. Kafka's producer has its own limit. */
  private final Semaphore inFlight;

  // Values of System.nanoTime. The measurement includes "from" and excludes "to".
  private final long from;
  private final long to;

  private final LongAdder sent = new LongAdder();
  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder measured = new LongAdder();
  private final ConcurrentHistogram latencies = new ConcurrentHistogram(LONGEST_NANOS, 3);
  private final AtomicReference<Throwable> failure = new AtomicReference<>();

  private Load(Plan plan, Peer peer) {
    this.plan = plan;
    this.peer = peer;
    inFlight = new Semaphore(plan.inFlight);
    from = System.nanoTime() + TimeUnit.SECONDS.toNanos(plan.warmUp);
    to = from + TimeUnit.SECONDS.toNanos(plan.seconds);
  }

  static Measurement run(Plan plan, Peer peer, Nodes nodes) throws Exception {
    long storedBefore = peer.stored();
    Load load = new Load(plan, peer);
    Thread sender = new Thread(load::send, "sender");
    sender.setDaemon(true);
    sender.start();
    sleepUntil(load.from);
    Duration cpuBefore = nodes.cpu().plusNanos(cpuNanos());
    sleepUntil(load.to);
    Duration cpu = nodes.cpu().plusNanos(cpuNanos()).minus(cpuBefore);
    load.awaitAnswers(sender);
    long records = load.measured.sum();
    if (records == 0) {
      throw new IllegalStateException(
          "nothing was acknowledged within the %s s measured".formatted(plan.seconds));
    }
    long written = plan.workload.queriesMachine() ? 0 : load.acknowledged.sum();
    long lost = written - (peer.stored() - storedBefore);
    return Measurement.of(plan, records, load.latencies, cpu.toNanos() / 1e9, Math.max(0, lost));
  }

  /** Like {@link #run}, but the load is generated inside the nodes' processes. */
  static Measurement runOnNodes(Plan plan, Peer peer, Nodes nodes) throws Exception {
    long storedBefore = peer.stored();
    boolean orders = plan.workload == Plan.Workload.ORDERS;
    nodes.callers.prepare(
        new CallerLoad(orders, plan.types, plan.partitions, plan.inFlight, plan.rate));
    nodes.callers.start();
    TimeUnit.SECONDS.sleep(plan.warmUp);
    Duration cpuBefore = nodes.cpu().plusNanos(cpuNanos());
    long start = System.nanoTime();
    nodes.callers.takeLatencies();
    sleepUntil(start + TimeUnit.SECONDS.toNanos(plan.seconds));
    Histogram latencies = nodes.callers.takeLatencies();
    Duration cpu = nodes.cpu().plusNanos(cpuNanos()).minus(cpuBefore);
    long lost = nodes.callers.stop() - (peer.stored() - storedBefore);
    return Measurement.of(plan, latencies.getTotalCount(), latencies, cpu.toNanos() / 1e9, lost);
  }

  private void send() {
    try {
      for (int i = 0; System.nanoTime() - to < 0 && failure.get() == null; i++) {
        if (plan.workload.callsMachine()) {
          inFlight.acquire();
        }
        long sentAt = System.nanoTime();
        sent.increment();
        peer.send(i % plan.partitions, failed -> done(sentAt, failed));
      }
    } catch (Exception e) {
      failure.compareAndSet(null, e);
    }
  }

  private void done(long sentAt, Throwable failed) {
    if (plan.workload.callsMachine()) {
      inFlight.release();
    }
    if (failed != null) {
      failure.compareAndSet(null, failed);
      return;
    }
    long now = System.nanoTime();
    if (isMeasured(sentAt)) {
      latencies.recordValue(Math.min(now - sentAt, LONGEST_NANOS));
    }
    if (isMeasured(now)) {
      measured.increment();
    }
    acknowledged.increment();
  }

  private boolean isMeasured(long nanos) {
    return nanos - from >= 0 && nanos - to < 0;
  }

  private void awaitAnswers(Thread sender) throws InterruptedException {
    sender.join(ANSWER_TIME.toMillis());
    long deadline = System.nanoTime() + ANSWER_TIME.toNanos();
    while (failure.get() == null && (sender.isAlive() || acknowledged.sum() < sent.sum())) {
      if (System.nanoTime() - deadline > 0) {
        throw new IllegalStateException(
            "%s requests were not answered within %s s"
                .formatted(sent.sum() - acknowledged.sum(), ANSWER_TIME.toSeconds()));
      }
      Thread.sleep(10);
    }
    if (failure.get() != null) {
      throw new IllegalStateException("a request has failed", failure.get());
    }
  }

  static void sleepUntil(long nanos) {
    for (long left = nanos - System.nanoTime(); left > 0; left = nanos - System.nanoTime()) {
      LockSupport.parkNanos(left);
    }
  }

  /** Returns the CPU time that this process has used since it started. */
  static long cpuNanos() {
    return ((OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getProcessCpuTime();
  }
}
