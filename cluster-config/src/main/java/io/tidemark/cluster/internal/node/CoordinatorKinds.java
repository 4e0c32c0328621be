package io.tidemark.cluster.internal.node;

import io.tidemark.internal.coordinator.CoordinatorKind;
import io.tidemark.internal.coordinator.group.GroupCoordinatorKind;
import io.tidemark.internal.coordinator.group.GroupSettings;
import io.tidemark.internal.coordinator.transaction.TransactionCoordinatorKind;
import java.util.List;

/**
 * Lists the kinds of Kafka-style coordinators that every broker runs: the consumer group
 * coordinator and the transaction coordinator. The code that hosts coordinators is generic, so a
 * new kind must be added to this list.
 */
public final class CoordinatorKinds {
  private CoordinatorKinds() {}

  public static List<CoordinatorKind<?, ?, ?>> all(GroupSettings settings) {
    return List.of(
        new GroupCoordinatorKind(settings), new TransactionCoordinatorKind(settings.log()));
  }
}
