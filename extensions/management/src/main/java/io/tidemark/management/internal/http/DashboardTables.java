package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCodes;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.management.internal.monitor.ClusterMonitor.Snapshot;
import io.tidemark.management.internal.status.Figure;
import io.tidemark.management.internal.status.GroupLag;
import io.tidemark.management.internal.status.PartitionRow;
import io.tidemark.management.internal.status.TopicRow;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Builds the dashboard's tables of topics, partitions and consumer groups from the latest
 * monitoring data. Tables are filtered, sorted and paginated on the server, because a cluster can
 * have thousands of partitions. They contain only resources for which the caller has the DESCRIBE
 * permission.
 */
final class DashboardTables {
  private static final int PAGE_ROWS = 50;

  /**
   * One page of a table.
   *
   * @param total the number of rows on all pages
   * @param from the index of this page's first row
   * @param pageRows the maximum number of rows on a page
   * @param foldable the number of rows of internal topics that the parameter {@code fold} can hide
   */
  record Page<T>(int total, int from, int pageRows, int foldable, List<T> rows) {}

  record GroupRow(
      String id,
      int coordinator,
      int members,
      Figure lag,
      long minLag,
      long stalledMs,
      GroupLag.State state) {}

  private DashboardTables() {}

  /** Returns a page of topics, sorted by name but with the internal topics last. */
  static Page<TopicRow> listTopics(ApiRequest apiRequest, Snapshot snapshot) {
    return paginate(
        apiRequest,
        snapshot.view().image().topicsByName().keySet().stream()
            .filter(it -> isTopicVisible(apiRequest, it))
            .sorted(Comparator.comparing(TopicName::isInternal))
            .toList(),
        TopicName::isInternal,
        topic -> topicRow(apiRequest, snapshot, topic));
  }

  /** Returns the row of the topic that the parameter {@code id} names. */
  static TopicRow describeTopic(ApiRequest apiRequest, Snapshot snapshot) {
    String name = apiRequest.parameter("id");
    apiRequest.requirePermission(RequiredPermission.topic(Operation.DESCRIBE, name));
    if (!snapshot.view().image().topicsByName().containsKey(name)) {
      throw new HttpException(StatusCodes.NOT_FOUND, "Topic '%s' does not exist".formatted(name));
    }
    return topicRow(apiRequest, snapshot, name);
  }

  private static TopicRow topicRow(ApiRequest apiRequest, Snapshot snapshot, String topic) {
    return TopicRow.of(
        snapshot.view(),
        topic,
        apiRequest.isAuthorized(RequiredPermission.topic(Operation.DESCRIBE_CONFIGS, topic)));
  }

  /** Returns a page of partitions, starting with those that are offline or under-replicated. */
  static Page<PartitionRow> listPartitions(ApiRequest apiRequest, Snapshot snapshot) {
    return paginate(
        apiRequest,
        PartitionRow.listWorstFirst(snapshot.view(), it -> isTopicVisible(apiRequest, it)),
        partition -> PartitionRow.isInternalAndInSync(snapshot.view(), partition),
        partition -> PartitionRow.of(snapshot.view(), partition));
  }

  /** Returns a page of consumer groups, starting with those that have been stalled the longest. */
  static Page<GroupRow> listGroups(ApiRequest apiRequest, Snapshot snapshot) {
    List<GroupLag> visible =
        snapshot.groups().stream()
            .filter(
                group ->
                    group.id().contains(apiRequest.parameter("filter"))
                        && apiRequest.isAuthorized(
                            RequiredPermission.group(Operation.DESCRIBE, group.id())))
            .sorted(Comparator.comparingLong(it -> -it.stalledMs()))
            .toList();
    return paginate(
        apiRequest,
        visible,
        group ->
            new GroupRow(
                group.id(),
                group.coordinator(),
                group.members().size(),
                group.lag(),
                group.minLag(),
                group.stalledMs(),
                group.state()));
  }

  /**
   * Returns a page of the offsets and lag in each partition, for the consumer group that the
   * parameter {@code id} names.
   */
  static Page<GroupLag.Position> describeGroup(ApiRequest apiRequest, Snapshot snapshot) {
    String id = apiRequest.parameter("id");
    apiRequest.requirePermission(RequiredPermission.group(Operation.DESCRIBE, id));
    GroupLag group =
        snapshot.groups().stream()
            .filter(it -> it.id().equals(id))
            .findAny()
            .orElseThrow(
                () ->
                    new HttpException(
                        StatusCodes.NOT_FOUND,
                        "Group '%s' does not exist, or its coordinator does not answer"
                            .formatted(id)));
    return paginate(
        apiRequest,
        group.partitions().stream().filter(it -> isTopicVisible(apiRequest, it.topic())).toList(),
        it -> it);
  }

  /** Returns whether the topic matches the request's filter, and the caller may describe it. */
  private static boolean isTopicVisible(ApiRequest apiRequest, String topic) {
    return topic.contains(apiRequest.parameter("filter"))
        && apiRequest.isAuthorized(RequiredPermission.topic(Operation.DESCRIBE, topic));
  }

  private static <A, T> Page<T> paginate(
      ApiRequest apiRequest, List<A> items, Function<A, T> toRow) {
    return paginate(apiRequest, items, it -> false, toRow);
  }

  /**
   * Returns the page that starts at the parameter {@code from}, and builds only that page's rows.
   *
   * @param isFoldable selects the items to hide if the parameter {@code fold} is true
   */
  private static <A, T> Page<T> paginate(
      ApiRequest apiRequest, List<A> items, Predicate<A> isFoldable, Function<A, T> toRow) {
    int from =
        apiRequest.hasParameter("from")
            ? (int) apiRequest.longParameter("from", Integer.MAX_VALUE)
            : 0;
    List<A> unfolded = items.stream().filter(isFoldable.negate()).toList();
    List<A> visible = apiRequest.parameter("fold").equals("true") ? unfolded : items;
    return new Page<>(
        visible.size(),
        from,
        PAGE_ROWS,
        items.size() - unfolded.size(),
        visible.stream().skip(from).limit(PAGE_ROWS).map(toRow).toList());
  }
}
