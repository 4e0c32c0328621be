package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.model.StatusCodes;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.TopicPartition;
import io.tidemark.common.Acl.Operation;
import io.tidemark.management.internal.http.PartitionScanner.Query;
import io.tidemark.management.internal.http.PartitionScanner.Start;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * The HTTP endpoints with which an operator reads a topic: {@code records} searches it, {@code
 * record} describes one record, and {@code record-bytes} downloads a part of one. All of them need
 * the permission to read the topic, and fail with status 429 while too many others are reading.
 */
final class RecordRoutes {
  /** Limits concurrent reads, because each one holds a fetch response in memory. */
  private static final Semaphore PERMITS = new Semaphore(8);

  private RecordRoutes() {}

  /** Returns the value to send as JSON, or the complete HTTP response for a download. */
  static CompletionStage<?> read(String endpoint, ApiRequest request, ActorSystem<?> system) {
    if (endpoint.equals("records") && !request.hasParameter("partition")) {
      String topic = authorizeTopic(request);
      return withPermit(() -> TopicRecordSearch.run(request, topic, system));
    }
    TopicPartition partition = request.authorizePartition(Operation.READ);
    return switch (endpoint) {
      case "records" -> withPermit(() -> RecordSearch.run(request, partition, system));
      case "record" ->
          withPermit(() -> readOne(request, partition, system).thenApply(ExactRecord::details));
      case "record-bytes" -> {
        RecordDownload download = RecordDownload.of(request);
        yield withPermit(
            () -> readOne(request, partition, system).thenApply(download::responseFor));
      }
      default -> throw new IllegalArgumentException(endpoint + " does not read records");
    };
  }

  /** Checks the topic by way of its partition 0, which every topic has, and returns its name. */
  private static String authorizeTopic(ApiRequest request) {
    Map<String, String> parameters = Map.of("topic", request.parameter("topic"), "partition", "0");
    return new ApiRequest(request.node(), request.caller(), parameters)
        .authorizePartition(Operation.READ)
        .topic();
  }

  private static <T> CompletionStage<T> withPermit(Supplier<CompletionStage<T>> read) {
    if (!PERMITS.tryAcquire()) {
      throw new HttpException(
          StatusCodes.TOO_MANY_REQUESTS, "Too many searches run on this node; try again");
    }
    // Call the supplier within a stage, so that an invalid parameter also releases the permit.
    return CompletableFuture.completedFuture(read)
        .thenCompose(Supplier::get)
        .whenComplete((_, _) -> PERMITS.release());
  }

  /** Reads the record at exactly the requested offset, and never a neighbour in its place. */
  private static CompletionStage<ConsumerRecord<ByteBuffer, ByteBuffer>> readOne(
      ApiRequest request, TopicPartition partition, ActorSystem<?> system) {
    long offset = request.longParameter("offset", Long.MAX_VALUE);
    var query = new Query<>(offset + 1, RecordKeyFilter.ANY, record -> record, Duration.ZERO);
    return PartitionScanner.use(
            request.node(),
            partition,
            Start.at(offset),
            scanner ->
                offset >= scanner.startOffset() && offset < scanner.endOffset()
                    ? scanner.scan(offset, query, system).thenApply(it -> it.records())
                    : CompletableFuture.completedFuture(
                        List.<ConsumerRecord<ByteBuffer, ByteBuffer>>of()))
        .thenApply(
            records -> {
              if (records.isEmpty()) {
                throw new HttpException(
                    StatusCodes.NOT_FOUND,
                    ("Partition %s has no committed record at offset %s. Retention or compaction"
                            + " may have removed it, or the offset is not that of a record")
                        .formatted(partition, offset));
              }
              return records.getFirst();
            });
  }
}
