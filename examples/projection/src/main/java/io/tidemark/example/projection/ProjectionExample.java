package io.tidemark.example.projection;

import io.tidemark.client.Producer;
import io.tidemark.client.ProducerRecord;
import io.tidemark.client.ProducerSettings;
import io.tidemark.client.RecordMetadata;
import io.tidemark.client.TidemarkClient;
import io.tidemark.serialization.Serializer;
import io.tidemark.testkit.TidemarkTestKit;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.h2.jdbcx.JdbcConnectionPool;

/**
 * Runs Akka Projections that turn a topic of transfers into account balances in a database. It
 * kills one of three nodes, and checks that each transfer is still counted exactly once.
 */
public final class ProjectionExample {
  /**
   * Selects H2 and a downing provider, and shortens failure detection for the demonstration. These
   * timeouts are too short for production.
   */
  static final String SETTINGS =
      """
      akka.projection {
        jdbc.dialect = h2-dialect
        jdbc.blocking-jdbc-dispatcher.thread-pool-executor.fixed-pool-size = 4
        restart-backoff { min-backoff = 50 ms, max-backoff = 200 ms }
      }
      akka.cluster {
        failure-detector.acceptable-heartbeat-pause = 3 s
        downing-provider-class = "akka.cluster.sbr.SplitBrainResolverProvider"
        split-brain-resolver.stable-after = 1 s
        sharded-daemon-process.keep-alive-interval = 1 s
        # If a node dies while sharding moves a projection away from it, the move waits this long.
        sharded-daemon-process.sharding.handoff-timeout = 10 s
      }
      """;

  private static final long TIMEOUT_SECONDS = 60;
  private static final long POLL_INTERVAL_MILLIS = 20;
  private static final int ACCOUNTS = 5;

  /** The balances that result if each transfer is applied exactly once. */
  private final Map<String, Balance> expected = new TreeMap<>();

  private final DataSource database;
  private final Producer<String, Transfer> producer;

  ProjectionExample(DataSource database, TidemarkClient tidemark) {
    this.database = database;
    this.producer =
        Producer.create(
            ProducerSettings.create(
                tidemark, Serializer.string(), Serializer.json(Transfer.class)));
  }

  public static void main(String[] args) throws Exception {
    DataSource database = database("example");
    try (TidemarkTestKit nodes = TidemarkTestKit.threeNodes().withSettings(SETTINGS).start()) {
      nodes.createTopic(Balances.TRANSFERS, Balances.PARTITIONS);
      ProjectionExample example = new ProjectionExample(database, nodes.client());
      await(Balances.createTables(nodes.system(), database));
      for (int id = 1; id <= 3; id++) {
        Balances.start(nodes.node(id), database, TransferHandler::new);
      }

      await(example.write(0, 500));
      example.printBalances();

      int killed = ReadModel.nodes(database).get("account-0");
      CompletionStage<?> more = example.write(500, 1_000);
      nodes.kill(killed);
      System.out.println("Killed node " + killed + " while writing 500 more transfers.");
      await(more);
      example.printBalances();
    }
  }

  /** Creates an in-memory database. In production, all nodes connect to one database server. */
  static JdbcConnectionPool database(String name) {
    return JdbcConnectionPool.create("jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1", "example", "");
  }

  /** Writes a range of generated transfers, and completes when all are acknowledged. */
  CompletionStage<?> write(int from, int to) {
    List<CompletionStage<RecordMetadata>> written = new ArrayList<>();
    for (int i = from; i < to; i++) {
      Transfer transfer = new Transfer("account-" + i % ACCOUNTS, i % 7 * 100 - 250);
      expected.merge(transfer.account(), new Balance(transfer.cents(), 1), Balance::plus);
      written.add(
          producer.send(new ProducerRecord<>(Balances.TRANSFERS, transfer.account(), transfer)));
    }
    return written.stream()
        .reduce((all, next) -> all.thenCombine(next, (one, other) -> other))
        .orElseThrow();
  }

  /**
   * Waits until the read model has counted all transfers, and returns the balances.
   *
   * @throws IllegalStateException if a transfer is missing or was applied twice
   */
  Map<String, Balance> awaitExpectedBalances() throws SQLException, InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(TIMEOUT_SECONDS);
    Map<String, Balance> found = ReadModel.balances(database);
    while (transfers(found) < transfers(expected) && System.nanoTime() < deadline) {
      Thread.sleep(POLL_INTERVAL_MILLIS);
      found = ReadModel.balances(database);
    }
    if (!found.equals(expected)) {
      throw new IllegalStateException(
          "the read model has " + found + ", but should have " + expected);
    }
    return found;
  }

  static long transfers(Map<String, Balance> balances) {
    return balances.values().stream().mapToLong(Balance::transfers).sum();
  }

  private void printBalances() throws SQLException, InterruptedException {
    Map<String, Balance> balances = awaitExpectedBalances();
    Map<String, Integer> nodes = ReadModel.nodes(database);
    System.out.printf("Each of %s transfers is counted once:%n", transfers(balances));
    balances.forEach(
        (account, balance) ->
            System.out.printf(
                "  %s: %s cents from %s transfers, the last on node %s%n",
                account, balance.cents(), balance.transfers(), nodes.get(account)));
  }

  static <T> T await(CompletionStage<T> stage) throws Exception {
    return stage.toCompletableFuture().get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }
}
