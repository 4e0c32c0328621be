package io.tidemark.benchmark.jraft;

import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.StateMachineAdapter;

/**
 * The JRaft state machine for the throughput and latency benchmarks. It only counts the bytes of
 * committed log entries, so that the benchmark measures replication and can still detect lost
 * records.
 */
final class Counter extends StateMachineAdapter {
  private volatile long bytes;

  @Override
  public void onApply(Iterator entries) {
    while (entries.hasNext()) {
      bytes += entries.getData().remaining();
      if (entries.done() != null) {
        entries.done().run(Status.OK());
      }
      entries.next();
    }
  }

  long bytes() {
    return bytes;
  }
}
