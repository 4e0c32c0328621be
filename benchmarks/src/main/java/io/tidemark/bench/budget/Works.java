package io.tidemark.bench.budget;

import java.util.List;

/** The works that have a budget, beside the idle minute. */
public final class Works {
  private Works() {}

  public static List<Work> all() {
    return List.of(
        Writes.lone(),
        Writes.batches("batches"),
        new Backlog(),
        new MachineCommands(),
        new EntityEvents(),
        new ManyCommands());
  }
}
