package io.tidemark.example.projection;

import akka.Done;
import akka.projection.jdbc.javadsl.JdbcHandler;
import io.tidemark.client.ConsumerRecord;

/** Adds a transfer to its account's balance. It runs on the JDBC dispatcher, so it may block. */
class TransferHandler extends JdbcHandler<ConsumerRecord<String, Transfer>, Session> {
  private final int nodeId;

  TransferHandler(int nodeId) {
    this.nodeId = nodeId;
  }

  @Override
  public void process(Session session, ConsumerRecord<String, Transfer> record) throws Exception {
    session.withConnection(
        connection -> {
          ReadModel.add(connection, record.value(), nodeId);
          return Done.getInstance();
        });
  }
}
