package io.tidemark.bench.chaos;

import java.util.List;

/** The loads of {@code bench chaos}. */
public final class Loads {
  private Loads() {}

  public static List<Load> all() {
    return List.of(
        new NativeLoad(),
        new GroupLoad(),
        new KafkaLoad(),
        new TransactionLoad(),
        new CompactionLoad(),
        new MachineLoad(),
        new TransferLoad(),
        new EntityLoad());
  }
}
