package io.tidemark.internal.broker;

import io.tidemark.internal.coordinator.CoordinatorKind;
import io.tidemark.internal.coordinator.group.GroupCoordinatorKind;
import io.tidemark.internal.coordinator.group.GroupSettings;
import io.tidemark.internal.coordinator.transaction.TransactionCoordinatorKind;
import java.util.List;

/** The kinds of coordinators that a broker runs. A new kind is added here. */
public final class CoordinatorKinds {
  private CoordinatorKinds() {}

  public static List<CoordinatorKind<?, ?, ?>> all(GroupSettings settings) {
    return List.of(
        new GroupCoordinatorKind(settings), new TransactionCoordinatorKind(settings.log()));
  }
}
