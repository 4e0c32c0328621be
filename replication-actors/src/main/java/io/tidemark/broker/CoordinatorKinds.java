package io.tidemark.broker;

import io.tidemark.coordinator.CoordinatorKind;
import io.tidemark.coordinator.group.GroupSettings;
import io.tidemark.coordinator.group.GroupsKind;
import io.tidemark.coordinator.transaction.TransactionsKind;
import java.util.List;

/** The kinds of coordinators that a broker runs. A new kind is added here. */
public final class CoordinatorKinds {
  private CoordinatorKinds() {}

  public static List<CoordinatorKind<?, ?, ?>> all(GroupSettings settings) {
    return List.of(new GroupsKind(settings), new TransactionsKind(settings.log()));
  }
}
