package io.tidemark.management;

import io.tidemark.cluster.Tidemark;
import io.tidemark.common.PartitionState;
import io.tidemark.controller.MetadataImage;
import io.tidemark.protocol.PartitionId;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;

/** Counts what happens to partitions while this node is the active controller. */
final class PartitionEvents implements Tidemark.NodeObserver {
  private final BooleanSupplier isController;
  private final LongAdder elections = new LongAdder();
  private final LongAdder uncleanElections = new LongAdder();
  private final LongAdder shrinks = new LongAdder();
  private final LongAdder expands = new LongAdder();
  private MetadataImage known = MetadataImage.EMPTY;

  PartitionEvents(BooleanSupplier isController) {
    this.isController = isController;
  }

  @Override
  public void metadataChanged(MetadataImage metadata) {
    if (known.partitions() != metadata.partitions() && isController.getAsBoolean()) {
      for (var partition : metadata.partitions().entrySet()) {
        compare(partition.getKey(), partition.getValue());
      }
    }
    known = metadata;
  }

  @Override
  public void processEnded(UUID incarnation) {}

  private void compare(PartitionId partition, PartitionState state) {
    PartitionState before = known.partition(partition);
    if (before == null || before == state) {
      return;
    }
    if (state.leaderEpoch() > before.leaderEpoch() && state.leader() != PartitionState.NO_LEADER) {
      elections.increment();
      uncleanElections.add(state.recovering() ? 1 : 0);
    }
    shrinks.add(before.isr().stream().filter(it -> !state.isr().contains(it)).count());
    expands.add(state.isr().stream().filter(it -> !before.isr().contains(it)).count());
  }

  double elections() {
    return elections.sum();
  }

  double uncleanElections() {
    return uncleanElections.sum();
  }

  double shrinks() {
    return shrinks.sum();
  }

  double expands() {
    return expands.sum();
  }
}
