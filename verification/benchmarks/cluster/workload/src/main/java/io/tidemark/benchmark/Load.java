package io.tidemark.benchmark;

import io.tidemark.bench.callers.CallerLoad;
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
 * throughput, latency and CPU time. One thread sends requests to the partitions round-robin, either
 * as fast as possible or at a fixed rate. At a fixed rate, latency counts from the scheduled time,
 * so that a stall also counts for the records that it delays. Afterwards, the number of stored
 * records is compared with the number acknowledged.
 */
final class Load {
  private static final long LONGEST_NANOS = TimeUnit.MINUTES.toNanos(1);
  private static final Duration ANSWER_TIME = Duration.ofSeconds(30);

  private final Plan plan;
  private final Peer peer;

  /** Limits the requests to state machines. Kafka's producer has its own limit. */
  private final Semaphore inFlight;

  // Values of System.nanoTime. The measurement includes "from" and excludes "to".
  private final long start = System.nanoTime();
  private final long from;
  private final long to;

  private final LongAdder sent = new LongAdder();
  private final LongAdder acknowledged = new LongAdder();
  private final LongAdder measured = new LongAdder();
  private final ConcurrentHistogram latencies = new ConcurrentHistogram(LONGEST_NANOS, 3);
  private final ConcurrentHistogram endToEnd = new ConcurrentHistogram(LONGEST_NANOS, 3);
  private final LongAdder consumed = new LongAdder();
  private final AtomicReference<Throwable> failure = new AtomicReference<>();

  private Load(Plan plan, Peer peer) {
    this.plan = plan;
    this.peer = peer;
    inFlight = new Semaphore(plan.inFlight);
    from = start + TimeUnit.SECONDS.toNanos(plan.warmUp);
    to = from + TimeUnit.SECONDS.toNanos(plan.seconds);
  }

  static Measurement run(Plan plan, Peer peer, Nodes nodes) throws Exception {
    boolean measuresLatency = plan.workload == Plan.Workload.LATENCY;
    if (measuresLatency) {
      peer.replaceTopic(nodes);
    }
    long storedBefore = peer.stored();
    Load load = new Load(plan, peer);
    Thread consumer = new Thread(() -> peer.follow(load::received), "consumer");
    consumer.setDaemon(true);
    if (measuresLatency) {
      consumer.start();
    }
    Thread sender = new Thread(load::send, "sender");
    sender.setDaemon(true);
    sender.start();
    sleepUntil(load.from);
    CpuUsage before = CpuUsage.of(nodes);
    sleepUntil(load.to);
    CpuUsage cpu = CpuUsage.of(nodes).since(before);
    load.awaitAnswers(sender);
    if (measuresLatency) {
      nodes.await("the consumer", () -> load.consumed.sum() == load.acknowledged.sum());
      consumer.interrupt();
      consumer.join();
    }
    long records = load.measured.sum();
    if (records == 0) {
      throw new IllegalStateException(
          "nothing was acknowledged within the %s s measured".formatted(plan.seconds));
    }
    long written = plan.workload.queriesMachine() ? 0 : load.acknowledged.sum();
    long lost = written - (peer.stored() - storedBefore);
    Measurement result = Measurement.of(plan, records, load.latencies, cpu, Math.max(0, lost));
    return measuresLatency ? result.withEndToEnd(load.endToEnd) : result;
  }

  /** Like {@link #run}, but the load is generated inside the nodes' processes. */
  static Measurement runOnNodes(Plan plan, Peer peer, Nodes nodes) throws Exception {
    long storedBefore = peer.stored();
    boolean orders = plan.workload == Plan.Workload.ORDERS;
    nodes.callers.prepare(
        new CallerLoad(
            orders, plan.types, plan.partitions, plan.inFlight, plan.rate, /* computeMicros= */ 0));
    nodes.callers.start();
    TimeUnit.SECONDS.sleep(plan.warmUp);
    CpuUsage before = CpuUsage.of(nodes);
    long start = System.nanoTime();
    nodes.callers.takeLatencies();
    sleepUntil(start + TimeUnit.SECONDS.toNanos(plan.seconds));
    Histogram latencies = nodes.callers.takeLatencies();
    CpuUsage cpu = CpuUsage.of(nodes).since(before);
    long lost = nodes.callers.stop() - (peer.stored() - storedBefore);
    return Measurement.of(plan, latencies.getTotalCount(), latencies, cpu, lost);
  }

  private void send() {
    try {
      for (int i = 0; System.nanoTime() - to < 0 && failure.get() == null; i++) {
        if (plan.workload.callsMachine()) {
          inFlight.acquire();
        }
        long sentAt = plan.rate == 0 ? System.nanoTime() : scheduledTime(i);
        sleepUntil(sentAt);
        sent.increment();
        peer.send(i % plan.partitions, failed -> done(sentAt, failed));
      }
    } catch (Exception e) {
      failure.compareAndSet(null, e);
    }
  }

  private long scheduledTime(long number) {
    return start + number * TimeUnit.SECONDS.toNanos(1) / plan.rate;
  }

  /** The topic is new, so a record's offset and partition tell when it was to be sent. */
  private void received(int partition, long offset) {
    long sentAt = scheduledTime(offset * plan.partitions + partition);
    if (isMeasured(sentAt)) {
      endToEnd.recordValue(Math.min(System.nanoTime() - sentAt, LONGEST_NANOS));
    }
    consumed.increment();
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
}
