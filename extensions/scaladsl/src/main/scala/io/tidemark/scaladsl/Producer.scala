package io.tidemark.scaladsl

import akka.stream.scaladsl.{Flow, FlowWithContext, Sink}
import akka.{Done, NotUsed}
import io.tidemark.client
import io.tidemark.client.{Transaction, TransactionResult}
import io.tidemark.scaladsl.ProducerMessage.{Envelope, Results}
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.{blocking, Future}
import scala.jdk.FutureConverters._
import scala.util.Using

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

  /** Works like `flow`, but for envelopes with any number of records, and emits one result for each envelope. */
  def flexiFlow[K, V, P](settings: ProducerSettings[K, V]): Flow[Envelope[K, V, P], Results[K, V, P], NotUsed] =
    client.Producer.flexiFlow[K, V, P](settings).asScala

  /** Works like `flexiFlow`, but passes the stream's context through. */
  def flowWithContext[K, V, C](settings: ProducerSettings[K, V]): FlowWithContext[Envelope[K, V, NotUsed], C, Results[K, V, C], C, NotUsed] =
    client.Producer.flowWithContext[K, V, C](settings).asScala

  /** Returns a sink that commits each envelope's offset after its records, and all earlier ones, are acknowledged. */
  def committableSink[K, V](
      producerSettings: ProducerSettings[K, V],
      committerSettings: CommitterSettings): Sink[Envelope[K, V, _ <: Committable], Future[Done]] =
    client.Producer
      .committableSink[K, V, Envelope[K, V, _ <: Committable]](producerSettings, committerSettings)
      .asScala
      .mapMaterializedValue(_.future)

  /** Works like `committableSink`, but for a stream that carries its offsets as context. */
  def committableSinkWithOffsetContext[K, V](
      producerSettings: ProducerSettings[K, V],
      committerSettings: CommitterSettings): Sink[(Envelope[K, V, _], Committable), Future[Done]] =
    committableSink(producerSettings, committerSettings)
      .contramap[(Envelope[K, V, _], Committable)](it => it._1.withPassThrough[Committable](it._2))

  /**
   * Lets `scala.util.Using` close a producer. It blocks until all records have succeeded or failed,
   * so do not use it in an actor or a stream.
   */
  implicit def releasable[K, V]: Using.Releasable[Producer[K, V]] = producer => {
    blocking(producer.asJava.close().toCompletableFuture.join())
    ()
  }
}
