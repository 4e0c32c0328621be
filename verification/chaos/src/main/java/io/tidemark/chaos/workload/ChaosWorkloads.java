package io.tidemark.chaos.workload;

import java.util.List;

/** Lists the client workloads that the chaos test can run while it injects faults. */
public final class ChaosWorkloads {
  private ChaosWorkloads() {}

  public static List<ChaosWorkload> all() {
    return List.of(
        new NativeClientWorkload("native", /* isExpiring= */ false),
        new NativeClientWorkload("retention", /* isExpiring= */ true),
        new ConsumerGroupWorkload(),
        new KafkaClientWorkload(),
        new TransactionWorkload(),
        new LegacyTransactionWorkload(),
        new CompactionWorkload(),
        new MachineWorkload(),
        new EntityWorkload());
  }
}
