package io.tidemark.example.projection;

import akka.Done;
import akka.actor.typed.ActorSystem;
import akka.cluster.sharding.typed.javadsl.ShardedDaemonProcess;
import akka.projection.Projection;
import akka.projection.ProjectionBehavior;
import akka.projection.ProjectionId;
import akka.projection.jdbc.javadsl.JdbcProjection;
import io.tidemark.client.ConsumerRecord;
import io.tidemark.client.ConsumerSettings;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.projection.TidemarkSourceProvider;
import io.tidemark.serialization.Deserializer;
import java.sql.SQLException;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import javax.sql.DataSource;

/**
 * Keeps each account's balance in a database. Each partition of the transfers topic has its own
 * projection, which {@link ShardedDaemonProcess} keeps running on one of the nodes.
 */
public final class Balances {
  public static final String TRANSFERS = "transfers";

  static final int PARTITIONS = 4;

  private static final String NAME = "balances";

  private final ActorSystem<?> system;
  private final int nodeId;
  private final DataSource database;
  private final IntFunction<TransferHandler> handlers;
  private final ConsumerSettings<String, Transfer> settings;

  private Balances(
      ActorSystem<?> system, DataSource database, IntFunction<TransferHandler> handlers) {
    this.system = system;
    this.nodeId = system.settings().config().getInt("tidemark.broker.id");
    this.database = database;
    this.handlers = handlers;
    this.settings =
        ConsumerSettings.create(
            Tidemark.get(system).client(),
            Deserializer.string(),
            Deserializer.json(Transfer.class));
  }

  /** Creates the tables for balances and offsets. Call this before starting any projection. */
  public static CompletionStage<Done> createTables(ActorSystem<?> system, DataSource database)
      throws SQLException {
    ReadModel.create(database);
    return JdbcProjection.createTablesIfNotExists(() -> new Session(database), system);
  }

  /**
   * Starts the projections. Call this on every node, after the topic and the tables exist.
   *
   * @param handlers creates a handler from the node's ID whenever a projection starts or restarts
   */
  static void start(
      ActorSystem<?> system, DataSource database, IntFunction<TransferHandler> handlers) {
    Balances balances = new Balances(system, database, handlers);
    ShardedDaemonProcess.get(system)
        .init(
            ProjectionBehavior.Command.class,
            NAME,
            PARTITIONS,
            partition -> ProjectionBehavior.create(balances.projection(partition)),
            ProjectionBehavior.stopMessage());
  }

  private Projection<ConsumerRecord<String, Transfer>> projection(int index) {
    TopicPartition partition = new TopicPartition(TRANSFERS, index);
    return JdbcProjection.exactlyOnce(
        ProjectionId.of(NAME, partition.toString()),
        TidemarkSourceProvider.create(settings, partition),
        () -> new Session(database),
        () -> handlers.apply(nodeId),
        system);
  }
}
