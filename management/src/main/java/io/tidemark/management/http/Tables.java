package io.tidemark.management.http;

import akka.http.javadsl.model.StatusCodes;
import io.tidemark.common.Acl.Operation;
import io.tidemark.management.status.GroupLag;
import io.tidemark.management.status.PartitionRow;
import io.tidemark.management.watch.ClusterWatch.Snapshot;
import io.tidemark.protocol.Access;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** The dashboard's tables, a page at a time, with the rows that the caller may describe. */
final class Tables {
  private static final int PAGE_ROWS = 50;

  record Page<T>(int total, int from, int pageRows, List<T> rows) {}

  record GroupRow(String id, int coordinator, int members, long lag, long stalledMs) {}

  private Tables() {}

  static Page<String> topics(Visit visit, Snapshot now) {
    return page(
        visit,
        now.view().image().topicsByName().keySet().stream()
            .filter(it -> showsTopic(visit, it))
            .toList(),
        it -> it);
  }

  static Page<PartitionRow> partitions(Visit visit, Snapshot now) {
    return page(
        visit,
        PartitionRow.worstFirst(now.view().image(), it -> showsTopic(visit, it)),
        it -> PartitionRow.of(now.view(), it));
  }

  /** The groups that have stood still longest come first. */
  static Page<GroupRow> groups(Visit visit, Snapshot now) {
    List<GroupLag> shown =
        now.groups().stream()
            .filter(
                it ->
                    it.id().contains(visit.text("filter"))
                        && visit.may(Access.group(Operation.DESCRIBE, it.id())))
            .sorted(Comparator.comparingLong(it -> -it.stalledMs()))
            .toList();
    return page(
        visit,
        shown,
        it ->
            new GroupRow(it.id(), it.coordinator(), it.members().size(), it.lag(), it.stalledMs()));
  }

  static Page<GroupLag.Position> group(Visit visit, Snapshot now) {
    String id = visit.text("id");
    visit.require(Access.group(Operation.DESCRIBE, id));
    GroupLag group =
        now.groups().stream()
            .filter(it -> it.id().equals(id))
            .findAny()
            .orElseThrow(
                () ->
                    new Refusal(
                        StatusCodes.NOT_FOUND,
                        "Group '%s' does not exist, or its coordinator does not answer"
                            .formatted(id)));
    return page(
        visit,
        group.partitions().stream().filter(it -> showsTopic(visit, it.topic())).toList(),
        it -> it);
  }

  private static boolean showsTopic(Visit visit, String topic) {
    return topic.contains(visit.text("filter"))
        && visit.may(Access.topic(Operation.DESCRIBE, topic));
  }

  private static <A, T> Page<T> page(Visit visit, List<A> all, Function<A, T> row) {
    int from = visit.has("from") ? (int) visit.number("from", Integer.MAX_VALUE) : 0;
    return new Page<>(
        all.size(), from, PAGE_ROWS, all.stream().skip(from).limit(PAGE_ROWS).map(row).toList());
  }
}
