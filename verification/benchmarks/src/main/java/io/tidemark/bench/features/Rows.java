package io.tidemark.bench.features;

import static io.tidemark.bench.features.Metric.CPU_TIME;
import static io.tidemark.bench.features.Metric.READ_BYTES;
import static io.tidemark.bench.features.Metric.TIME;

import io.tidemark.bench.features.KafkaTopicChanges.Change;
import io.tidemark.bench.features.Row.Operation;
import io.tidemark.bench.features.Row.Side;
import io.tidemark.bench.features.Row.Target;
import io.tidemark.bench.features.fixture.Backlog.Placement;
import io.tidemark.bench.features.fixture.KafkaServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Lists the rows of {@code bench features}, each with its sizes and its peer or limit. */
final class Rows {
  private static final int SECONDS = 4;

  /** Kafka's rows have three JVMs to warm up. */
  private static final int KAFKA_SECONDS = 10;

  private static final double MILLISECOND = 1e6;

  /** Prepares a feature of Kafka's client for one of the two servers. */
  private interface KafkaSide {
    Feature prepare(KafkaServer server, int size) throws Exception;
  }

  private Rows() {}

  static List<Row> all() {
    return Stream.of(clientRows(), journalRows(), kafkaRows()).flatMap(List::stream).toList();
  }

  static Row named(String name) {
    return all().stream().filter(row -> row.name().equals(name)).findAny().orElseThrow();
  }

  private static List<Row> clientRows() {
    return List.of(
        resume("actorResume", Placement.PLAIN),
        resume("shardedResume", Placement.SHARDED),
        backlog("actorBacklog", Placement.PLAIN),
        backlog("shardedBacklog", Placement.SHARDED),
        new Row(
            "idleActors",
            new Operation("a second of %s idle ActorConsumers", CPU_TIME, List.of(100, 1_000)),
            (fixture, size) -> new IdleActors(fixture.nodes(), size),
            Target.limit(50 * MILLISECOND),
            0),
        new Row(
            "secondMember",
            new Operation("a rebalance of %s partitions", TIME, List.of(8, 80)),
            (fixture, size) -> new SecondMember(fixture.nodes(), size),
            // A rebalance that waits for no heartbeat takes a small part of their interval of 1 s.
            Target.limit(100 * MILLISECOND),
            SECONDS),
        new Row(
            "firstRecord",
            new Operation("the first records of %s new partitions", TIME, List.of(1, 10)),
            (fixture, size) -> new FirstRecord(fixture.nodes(), size, Optional.empty()),
            new Target(
                1,
                "backoff of 1 ms",
                (fixture, size) ->
                    new FirstRecord(fixture.nodes(), size, Optional.of(Duration.ofMillis(1)))),
            SECONDS),
        new Row(
            "plainSink",
            new Operation("writing one of %s records", CPU_TIME, List.of(20_000, 200_000)),
            (fixture, size) -> BulkWrite.withSink(fixture.nodes(), size),
            new Target(1.3, "send", (fixture, size) -> BulkWrite.withSend(fixture.nodes(), size)),
            SECONDS),
        new Row(
            "manyPartitions",
            new Operation("writing a record to one of %s partitions", CPU_TIME, List.of(50, 500)),
            (fixture, size) -> new KeyedWrite(fixture.nodes(), size, size),
            new Target(
                1.5, "5 partitions", (fixture, size) -> new KeyedWrite(fixture.nodes(), 5, size)),
            SECONDS));
  }

  private static Row resume(String name, Placement placement) {
    return new Row(
        name,
        new Operation("CaughtUp at the end of %s records", TIME, List.of(20_000, 200_000)),
        (fixture, size) -> new ActorResume(fixture.backlog(size), placement, 0),
        new Target(
            1,
            "one record behind",
            (fixture, size) -> new ActorResume(fixture.backlog(size), placement, 1)),
        SECONDS / 2);
  }

  private static Row backlog(String name, Placement placement) {
    return new Row(
        name,
        new Operation("reading one of %s records", CPU_TIME, List.of(20_000, 200_000)),
        (fixture, size) -> BacklogRead.withActor(fixture.backlog(size), placement),
        new Target(
            2,
            "plainSource",
            (fixture, size) -> BacklogRead.withStream(fixture.backlog(size), placement)),
        SECONDS);
  }

  private static List<Row> journalRows() {
    return List.of(
        // <!-- akka -->
        new Row(
            "fromSnapshots",
            new Operation("querying one of %s entities", TIME, List.of(1_000, 10_000)),
            (fixture, size) -> SliceQuery.fromSnapshots(fixture.accounts(size)),
            new Target(
                1, "all events", (fixture, size) -> SliceQuery.allEvents(fixture.accounts(size))),
            SECONDS),
        // <!-- /akka -->
        new Row(
            "denseRecovery",
            new Operation("reads to recover one of %s events", READ_BYTES, List.of(400, 4_000)),
            (fixture, size) -> new DenseRecovery(fixture.history(size)),
            Target.limit(1_000),
            SECONDS / 2),
        new Row(
            "liveQuery",
            new Operation("an event after another, to %s live queries", TIME, List.of(1, 10)),
            (fixture, size) -> new LiveQuery(fixture.journal(), size, Duration.ZERO),
            new Target(
                1,
                "after a pause",
                (fixture, size) -> new LiveQuery(fixture.journal(), size, Duration.ofMillis(100))),
            SECONDS),
        growth(
            "pageOfIds",
            new Operation("a further page of IDs among %s entities", TIME, List.of(10_000)),
            (fixture, size) -> new PageOfIds(fixture.accounts(size))),
        growth(
            "queryFromNow",
            new Operation("a query from now, with %s entities", TIME, List.of(10_000)),
            (fixture, size) -> new QueryFromNow(fixture.accounts(size))),
        growth(
            "loadEnvelope",
            new Operation("loading one of %s events", TIME, List.of(4_000)),
            (fixture, size) -> new LoadEnvelope(fixture.history(size))));
  }

  /** Returns a row that compares a feature with itself on a tenth of the input. */
  private static Row growth(String name, Operation operation, Side feature) {
    Side smaller = (fixture, size) -> feature.prepare(fixture, Math.ceilDiv(size, 10));
    return new Row(name, operation, feature, new Target(2, "a tenth as many", smaller), SECONDS);
  }

  private static List<Row> kafkaRows() {
    return List.of(
        kafka(
            "kafkaBacklog",
            new Operation("reading one of %s records", TIME, List.of(100_000, 1_000_000)),
            (server, size) -> new KafkaBacklog(server, size),
            1),
        kafka(
            "kafkaOneRecord",
            new Operation("a record to a consumer of %s partitions", TIME, List.of(5, 500)),
            (server, size) -> new KafkaOneRecord(server, size),
            1),
        kafka(
            "kafkaCreate",
            new Operation("creating %s topics", TIME, List.of(20, 200)),
            (server, size) -> new KafkaTopicChanges(server, size, Change.CREATE),
            2),
        kafka(
            "kafkaDelete",
            new Operation("deleting %s topics", TIME, List.of(20, 200)),
            (server, size) -> new KafkaTopicChanges(server, size, Change.DELETE),
            2),
        new Row(
            "kafkaConsole",
            new Operation("loading and reading back %s lines", TIME, List.of(1_000_000)),
            ConsoleRoundTrip::ofTidemark,
            new Target(0.5, "Kafka's tools", ConsoleRoundTrip::ofKafka),
            0));
  }

  private static Row kafka(String name, Operation operation, KafkaSide client, double maxRatio) {
    return new Row(
        name,
        operation,
        (fixture, size) -> client.prepare(fixture.kafkaPort(), size),
        new Target(
            maxRatio, "Kafka", (fixture, size) -> client.prepare(fixture.kafkaBroker(), size)),
        KAFKA_SECONDS);
  }
}
