package io.tidemark.management.internal.http;

import static java.lang.String.CASE_INSENSITIVE_ORDER;
import static java.util.Comparator.comparing;
import static java.util.Comparator.comparingInt;
import static java.util.Comparator.comparingLong;

import io.tidemark.management.internal.status.Figure;
import io.tidemark.management.internal.status.GroupLag;
import io.tidemark.management.internal.status.GroupLag.Position;
import io.tidemark.management.internal.status.PartitionRow;
import io.tidemark.management.internal.status.TopicRow;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * The names, labels and columns of each of the dashboard's tables, as {@code tables.js} shows them.
 * An unknown quantity sorts above all numbers, so that it never hides among the zeros.
 */
final class TableDefinitions {
  private static final Comparator<Figure> FIGURES = Figure.WORST_FIRST.reversed();

  static final TableDefinition<TopicRow> TOPICS =
      new TableDefinition<>(
          it -> Stream.of(it.name()),
          TableDefinitions::labelsOfTopic,
          Map.of(
              "name", comparing(TopicRow::name, CASE_INSENSITIVE_ORDER),
              "partitions", comparingInt(TopicRow::partitions),
              "replicas", comparingInt(TopicRow::replicas),
              "bytes", negativeLast(TopicRow::bytes),
              "offsets", negativeLast(TopicRow::offsets),
              "retention",
                  negativeLast(it -> it.settings() == null ? -1 : it.settings().retentionMs())));

  static final TableDefinition<PartitionRow> PARTITIONS =
      new TableDefinition<>(
          it -> Stream.of(it.topic() + "-" + it.partition()),
          TableDefinitions::labelsOfPartition,
          Map.of(
              "name",
                  comparing(PartitionRow::topic, CASE_INSENSITIVE_ORDER)
                      .thenComparingInt(PartitionRow::partition),
              "epoch", comparingInt(PartitionRow::epoch),
              "leader", comparingInt(PartitionRow::leader)));

  static final TableDefinition<GroupRow> GROUPS =
      new TableDefinition<>(
          it -> Stream.of(it.id()),
          it -> Stream.of(labelOf(it.state()), "node " + it.coordinator()),
          Map.of(
              "name", comparing(GroupRow::id, CASE_INSENSITIVE_ORDER),
              "members", negativeLast(it -> it.coordinator() < 0 ? -1 : it.members()),
              "lag", comparing(GroupRow::lag, FIGURES).thenComparingLong(GroupRow::minLag),
              "state", comparing(GroupRow::state),
              "coordinator", comparingInt(GroupRow::coordinator)));

  static final TableDefinition<Position> POSITIONS =
      new TableDefinition<>(
          it ->
              Stream.of(
                  it.topic() + "-" + it.partition(), Objects.requireNonNullElse(it.member(), "")),
          it -> Stream.of(labelOf(it.state()), it.committed() < 0 ? "never" : ""),
          Map.of(
              "name",
                  comparing(Position::topic, CASE_INSENSITIVE_ORDER)
                      .thenComparingInt(Position::partition),
              "member", comparing(it -> Objects.requireNonNullElse(it.member(), "")),
              "committed", comparingLong(Position::committed),
              "highWatermark", comparing(Position::highWatermark, FIGURES),
              "lag", comparing(Position::lag, FIGURES),
              "state", comparing(Position::state)));

  private TableDefinitions() {}

  /** Orders by a quantity for which a negative number means unknown or unlimited. */
  private static <T> Comparator<T> negativeLast(ToLongFunction<T> quantity) {
    return Comparator.<T, Boolean>comparing(it -> quantity.applyAsLong(it) < 0)
        .thenComparingLong(quantity);
  }

  private static Stream<String> labelsOfTopic(TopicRow topic) {
    Stream.Builder<String> labels = Stream.builder();
    if (topic.internal()) {
      labels.add("internal");
    }
    if (topic.bytes() < 0) {
      labels.add("unknown");
    }
    TopicRow.Settings settings = topic.settings();
    if (settings != null) {
      if (settings.compacted()) {
        labels.add("compacted");
      }
      settings.own().forEach((name, value) -> labels.add(name).add(name + " = " + value));
    }
    return labels.build();
  }

  private static Stream<String> labelsOfPartition(PartitionRow partition) {
    return Stream.concat(
        Stream.of(partition.leader() < 0 ? "no leader" : "leader"),
        partition.replicas().stream().flatMap(it -> Stream.of("node " + it.node(), roleOf(it))));
  }

  /** Returns the label that {@code components.js} gives a follower. */
  private static String roleOf(PartitionRow.Replica replica) {
    boolean hasReported = replica.endOffset() >= 0;
    if (replica.failed()) {
      return "log failed";
    }
    if (replica.inSync()) {
      return hasReported ? "in sync" : "no answer";
    }
    if (replica.joining()) {
      return "moving here";
    }
    return hasReported ? "behind" : "offline";
  }

  private static String labelOf(GroupLag.State state) {
    return state.name().replace('_', ' ');
  }
}
