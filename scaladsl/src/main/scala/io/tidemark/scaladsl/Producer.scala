package io.tidemark.scaladsl

import akka.stream.scaladsl.{Flow, Sink}
import akka.{Done, NotUsed}
import io.tidemark.client
import io.tidemark.client.{Transaction, TransactionResult}
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.FutureConverters._

/** Writes records. Thread-safe. */
final class Producer[K, V] private (val asJava: client.Producer[K, V]) {
  def send(record: ProducerRecord[K, V]): Future[RecordMetadata] = asJava.send(record).future

  /** Writes all records that `body` sends, or none. The settings need a transactional ID. */
  def transact(body: Transaction[K, V] => Unit): Future[TransactionResult] = asJava.transact(it => body(it)).future

  /** The same, but the transaction stays open until the future completes. */
  def transactAsync(body: Transaction[K, V] => Future[Any]): Future[TransactionResult] =
    asJava.transactAsync(it => body(it).asJava).future

  def flush(): Future[Done] = asJava.flush().future
  def close(): Future[Done] = asJava.close().future
}

object Producer {
  def apply[K, V](settings: ProducerSettings[K, V]): Producer[K, V] = new Producer(client.Producer.create(settings))

  def plainSink[K, V](settings: ProducerSettings[K, V]): Sink[ProducerRecord[K, V], Future[Done]] =
    client.Producer.plainSink(settings).asScala.mapMaterializedValue(_.future)

  /** Emits a result for each acknowledged record, in order. */
  def flow[K, V, P](
      settings: ProducerSettings[K, V]): Flow[ProducerMessage[K, V, P], client.ProducerMessage.Result[K, V, P], NotUsed] =
    client.Producer.flow[K, V, P](settings).asScala
}
