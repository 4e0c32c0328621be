package io.tidemark.management.internal.http;

import io.tidemark.management.internal.status.Figure;
import io.tidemark.management.internal.status.GroupLag;

/** One row of the dashboard's table of consumer groups: a {@link GroupLag} without its details. */
record GroupRow(
    String id,
    int coordinator,
    int members,
    Figure lag,
    long minLag,
    long stalledMs,
    GroupLag.State state) {
  static GroupRow of(GroupLag group) {
    return new GroupRow(
        group.id(),
        group.coordinator(),
        group.members().size(),
        group.lag(),
        group.minLag(),
        group.stalledMs(),
        group.state());
  }
}
