package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCodes;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.management.internal.monitor.ClusterMonitor.Snapshot;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.Figure;
import io.tidemark.management.internal.status.GroupLag;
import io.tidemark.management.internal.status.PartitionRow;
import io.tidemark.management.internal.status.TopicGroups;
import io.tidemark.management.internal.status.TopicRow;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Builds the dashboard's tables of topics, partitions and consumer groups from the latest
 * monitoring data. Tables are filtered, sorted and paginated on the server, because a cluster can
 * have thousands of partitions. They contain only resources for which the caller has the DESCRIBE
 * permission.
 */
final class DashboardTables {
  private static final int PAGE_ROWS = 50;

  /** Puts the groups that lag most first, and among equals those that need attention. */
  private static final Comparator<GroupLag> MOST_LAG_FIRST =
      Comparator.comparing(GroupLag::lag, Figure.WORST_FIRST)
          .thenComparing(GroupLag::minLag, Comparator.reverseOrder())
          .thenComparing(GroupLag::state)
          .thenComparing(GroupLag::id);

  /**
   * One page of a table.
   *
   * @param total the number of rows on all pages
   * @param from the index of this page's first row
   * @param pageRows the maximum number of rows on a page
   * @param foldable the number of rows of internal topics that the parameter {@code fold} can hide
   * @param stale whether no controller is known, so that topics, leaders and ISRs may be out of
   *     date
   * @param unavailableCoordinators if above 0, consumer groups may be missing
   */
  record Page<T>(
      int total,
      int from,
      int pageRows,
      int foldable,
      boolean stale,
      long unavailableCoordinators,
      List<T> rows) {}

  private DashboardTables() {}

  /** Returns a page of topics, by default sorted by name but with the internal topics last. */
  static Page<TopicRow> listTopics(ApiRequest apiRequest, Snapshot snapshot) {
    Stream<TopicRow> rows =
        snapshot.view().image().topicsByName().keySet().stream()
            .filter(it -> mayDescribeTopic(apiRequest, it))
            .sorted(
                Comparator.comparing(TopicName::isInternal)
                    .thenComparing(String.CASE_INSENSITIVE_ORDER))
            .map(topic -> topicRow(apiRequest, snapshot, topic));
    return paginate(
        apiRequest, snapshot, TableDefinitions.TOPICS.select(apiRequest, rows), TopicRow::internal);
  }

  /** Returns the row of the topic that the parameter {@code id} names. */
  static TopicRow describeTopic(ApiRequest apiRequest, Snapshot snapshot) {
    return topicRow(apiRequest, snapshot, requireTopic(apiRequest, snapshot, "id"));
  }

  /**
   * Returns the topic that a parameter names. The ACLs are checked first, so that unauthorized
   * callers cannot find out whether the topic exists.
   */
  private static String requireTopic(ApiRequest apiRequest, Snapshot snapshot, String parameter) {
    String name = apiRequest.parameter(parameter);
    apiRequest.requirePermission(RequiredPermission.topic(Operation.DESCRIBE, name));
    if (!snapshot.view().image().topicsByName().containsKey(name)) {
      throw new HttpException(StatusCodes.NOT_FOUND, "Topic '%s' does not exist".formatted(name));
    }
    return name;
  }

  private static TopicRow topicRow(ApiRequest apiRequest, Snapshot snapshot, String topic) {
    return TopicRow.of(
        snapshot.view(),
        topic,
        apiRequest.isAuthorized(RequiredPermission.topic(Operation.DESCRIBE_CONFIGS, topic)));
  }

  /**
   * Returns a page of the partitions of all topics, or of the parameter {@code topic}. By default,
   * those that are offline or under-replicated come first.
   */
  static Page<PartitionRow> listPartitions(ApiRequest apiRequest, Snapshot snapshot) {
    ClusterView view = snapshot.view();
    Predicate<String> isListed =
        apiRequest.hasParameter("topic")
            ? requireTopic(apiRequest, snapshot, "topic")::equals
            : topic -> mayDescribeTopic(apiRequest, topic);
    Stream<PartitionRow> rows =
        PartitionRow.listWorstFirst(view, isListed).stream().map(it -> PartitionRow.of(view, it));
    return paginate(
        apiRequest,
        snapshot,
        TableDefinitions.PARTITIONS.select(apiRequest, rows),
        row -> PartitionRow.isInternalAndInSync(view, idOf(view, row)));
  }

  private static PartitionId idOf(ClusterView view, PartitionRow row) {
    return new PartitionId(view.image().requireTopic(row.topic()).id(), row.partition());
  }

  /**
   * Returns a page of all consumer groups, or of those that read the parameter {@code topic}. By
   * default, those that lag most come first.
   */
  static Page<GroupRow> listGroups(ApiRequest apiRequest, Snapshot snapshot) {
    List<GroupLag> groups =
        apiRequest.hasParameter("topic")
            ? TopicGroups.of(requireTopic(apiRequest, snapshot, "topic"), snapshot.groups())
            : snapshot.groups();
    Stream<GroupRow> rows =
        groups.stream()
            .filter(
                it ->
                    apiRequest.isAuthorized(RequiredPermission.group(Operation.DESCRIBE, it.id())))
            .sorted(MOST_LAG_FIRST)
            .map(GroupRow::of);
    return paginate(
        apiRequest, snapshot, TableDefinitions.GROUPS.select(apiRequest, rows), it -> false);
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
    Stream<GroupLag.Position> rows =
        group.partitions().stream().filter(it -> mayDescribeTopic(apiRequest, it.topic()));
    return paginate(
        apiRequest, snapshot, TableDefinitions.POSITIONS.select(apiRequest, rows), it -> false);
  }

  private static boolean mayDescribeTopic(ApiRequest apiRequest, String topic) {
    return apiRequest.isAuthorized(RequiredPermission.topic(Operation.DESCRIBE, topic));
  }

  /**
   * Returns the page that starts at the parameter {@code from}.
   *
   * @param isFoldable selects the rows to hide if the parameter {@code fold} is true
   */
  private static <T> Page<T> paginate(
      ApiRequest apiRequest, Snapshot snapshot, List<T> rows, Predicate<T> isFoldable) {
    int from =
        apiRequest.hasParameter("from")
            ? (int) apiRequest.longParameter("from", Integer.MAX_VALUE)
            : 0;
    List<T> unfolded = rows.stream().filter(isFoldable.negate()).toList();
    List<T> visible = apiRequest.parameter("fold").equals("true") ? unfolded : rows;
    return new Page<>(
        visible.size(),
        from,
        PAGE_ROWS,
        rows.size() - unfolded.size(),
        snapshot.view().isStale(),
        snapshot.status().unavailableCoordinators(),
        visible.stream().skip(from).limit(PAGE_ROWS).toList());
  }
}
