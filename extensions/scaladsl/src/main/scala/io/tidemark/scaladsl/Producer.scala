package io.tidemark.scaladsl

import akka.stream.scaladsl.{Flow, Sink}
import akka.{Done, NotUsed}
import io.tidemark.client
import io.tidemark.client.{Transaction, TransactionResult}
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.FutureConverters._

/**
 * Writes records to topics. This class is thread-safe. See `io.tidemark.client.Producer` for the
 * full contract.
 */
final class Producer[K, V] private (val asJava: client.Producer[K, V]) {

  /** Sends a record. The future completes when the record has been acknowledged as the settings require. */
  def send(record: ProducerRecord[K, V]): Future[RecordMetadata] = asJava.send(record).future

  /** Writes all records that `body` sends, or none. The settings need a transactional ID. */
  def transact(body: Transaction[K, V] => Unit): Future[TransactionResult] = asJava.transact(it => body(it)).future

  /**
   * Works like `transact`, but keeps the transaction open until the future that `body` returns has
   * completed.
   */
  def transactAsync(body: Transaction[K, V] => Future[Any]): Future[TransactionResult] =
    asJava.transactAsync(it => body(it).asJava).future

  /** Sends the buffered records, and completes when all earlier records have a result. */
  def flush(): Future[Done] = asJava.flush().future

  /** Closes the producer, which then rejects further records. */
  def close(): Future[Done] = asJava.close().future
}

object Producer {

  /** Creates a producer. Close it when you no longer need it. */
  def apply[K, V](settings: ProducerSettings[K, V]): Producer[K, V] = new Producer(client.Producer.create(settings))

  /** Returns a sink that writes each record that it receives. */
  def plainSink[K, V](settings: ProducerSettings[K, V]): Sink[ProducerRecord[K, V], Future[Done]] =
    client.Producer.plainSink(settings).asScala.mapMaterializedValue(_.future)

  /**
   * Returns a flow that writes records and emits their results in order, each with its pass-through
   * value.
   */
  def flow[K, V, P](
      settings: ProducerSettings[K, V]): Flow[ProducerMessage[K, V, P], client.ProducerMessage.Result[K, V, P], NotUsed] =
    client.Producer.flow[K, V, P](settings).asScala
}
