package io.tidemark.management.internal.http;

import akka.http.javadsl.model.StatusCodes;
import akka.stream.javadsl.Sink;
import akka.stream.javadsl.Source;
import io.tidemark.client.GroupDescription;
import io.tidemark.client.PartitionReader;
import io.tidemark.client.TidemarkClient;
import io.tidemark.client.TopicPartition;
import io.tidemark.client.internal.transport.TopicLookupThrottle;
import io.tidemark.common.Acl.Operation;
import io.tidemark.common.IsolationLevel;
import io.tidemark.internal.dispatch.ForeignStages;
import io.tidemark.internal.protocol.RequiredPermission;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The HTTP endpoint that resets a consumer group's offsets to the earliest record, the end of the
 * log or a point in time, so that an operator can reprocess or skip records. The group must have no
 * active members.
 *
 * <p>The reset runs through the node's own client, which is not subject to ACLs. This class
 * therefore checks that the caller has READ permission on the group and its topics, as for an
 * offset commit.
 */
final class GroupOffsetReset {
  /** Looks up the offset to which the group is reset in one partition. */
  private interface OffsetLookup extends Function<PartitionReader, CompletionStage<Long>> {}

  private GroupOffsetReset() {}

  /**
   * Resets the offsets of the group that the request names, and returns the number of affected
   * partitions.
   */
  static CompletionStage<Map<String, Integer>> run(ApiRequest request) {
    String groupId = request.parameter("id");
    if (groupId.isEmpty()) {
      throw request.invalidParameter("id", "the ID of a group");
    }
    request.requirePermission(RequiredPermission.group(Operation.READ, groupId));
    OffsetLookup target = parseTarget(request);
    TidemarkClient client = request.node().client();
    return client
        .admin()
        .describeGroup(groupId)
        .thenCompose(
            group ->
                Source.from(selectPartitions(request, group))
                    .mapAsync(
                        TopicLookupThrottle.CONCURRENT_READERS,
                        it -> lookUpOffset(client, it, target))
                    .runWith(ForeignStages.detachSink(Sink.seq()), request.node().system()))
        .thenCompose(
            offsets ->
                client
                    .admin()
                    .setGroupOffsets(
                        groupId,
                        offsets.stream()
                            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)))
                    .thenApply(done -> Map.of("partitions", offsets.size())));
  }

  /** Parses the parameter {@code to}, which is {@code earliest}, {@code latest} or a time. */
  private static OffsetLookup parseTarget(ApiRequest request) {
    String to = request.parameter("to");
    if (to.equals("earliest")) {
      return PartitionReader::earliest;
    }
    if (to.equals("latest")) {
      return PartitionReader::latest;
    }
    try {
      Instant time = Instant.ofEpochMilli(Instant.parse(to).toEpochMilli());
      // Look up the log's end before the time. In the opposite order, a record that arrived between
      // the two lookups could be skipped.
      return reader ->
          reader
              .latest()
              .thenCompose(end -> reader.firstSince(time).thenApply(it -> it.orElse(end)));
    } catch (DateTimeParseException | ArithmeticException e) {
      throw request.invalidParameter(
          "to", "earliest, latest, or a time such as 2030-01-31T12:00:00Z");
    }
  }

  /**
   * Returns the group's partitions, or only those of the requested topic. Fails the request if
   * there are none, if the caller may not read them, or if the group has members.
   */
  private static List<TopicPartition> selectPartitions(ApiRequest request, GroupDescription group) {
    if (request.hasParameter("topic")) {
      request.requirePermission(
          RequiredPermission.topic(Operation.READ, request.parameter("topic")));
    }
    List<TopicPartition> selected =
        group.partitions().keySet().stream()
            .filter(
                it ->
                    !request.hasParameter("topic") || it.topic().equals(request.parameter("topic")))
            .toList();
    if (!selected.stream()
        .allMatch(
            it -> request.isAuthorized(RequiredPermission.topic(Operation.READ, it.topic())))) {
      // The message names no topic, because the caller may not be allowed to know that it exists.
      throw new HttpException(
          StatusCodes.FORBIDDEN,
          "'%s' may not read all topics of group '%s'; name one topic, or add an ACL"
              .formatted(request.caller().user(), group.groupId()));
    }
    if (!group.members().isEmpty()) {
      throw HttpException.refusal(
          "Group '%s' has members; stop its consumers first".formatted(group.groupId()));
    }
    if (selected.isEmpty()) {
      throw new HttpException(
          StatusCodes.NOT_FOUND,
          "Group '%s' has no offsets%s"
              .formatted(
                  group.groupId(),
                  request.hasParameter("topic")
                      ? " in topic '" + request.parameter("topic") + "'"
                      : ""));
    }
    return selected;
  }

  private static CompletionStage<Map.Entry<TopicPartition, Long>> lookUpOffset(
      TidemarkClient client, TopicPartition partition, OffsetLookup target) {
    return client
        .reader(partition.topic(), partition.partition(), IsolationLevel.READ_UNCOMMITTED)
        .thenCompose(
            reader -> target.apply(reader).whenComplete((offset, failure) -> reader.stop()))
        .thenApply(offset -> Map.entry(partition, offset));
  }
}
