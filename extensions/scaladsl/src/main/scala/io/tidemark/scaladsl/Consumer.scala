package io.tidemark.scaladsl

import akka.stream.scaladsl.{Flow, Sink, Source}
import akka.stream.{javadsl, RestartSettings}
import akka.{Done, NotUsed}
import io.tidemark.client
import io.tidemark.client.Transactional.{Envelope, Message}
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.FutureConverters._

/**
 * Creates stream sources that read records from topics. See `io.tidemark.client.Consumer` for the
 * full contract.
 */
object Consumer {

  /** The materialized value of a consumer's source, with which you stop the consumer. */
  final class Control private[scaladsl] (val asJava: client.Consumer.Control) {

    /** Stops emitting records, while offsets can still be committed. */
    def stop(): Future[Done] = asJava.stop().future

    /**
     * Shuts the consumer down. To commit the records that are still in the stream first, use
     * `drainAndShutdown`.
     */
    def shutdown(): Future[Done] = asJava.shutdown().future

    /** Returns a future that completes when the consumer has shut down. */
    def isShutdown: Future[Done] = asJava.isShutdown.future

    /** Stops the source, waits until the stream has committed all records, and leaves the group. */
    def drainAndShutdown[T](streamCompletion: Future[T]): Future[T] =
      asJava.drainAndShutdown(streamCompletion.asJava).future
  }

  /**
   * Combines a consumer's control with the completion of its stream. Create it with
   * `toMat(sink)(DrainingControl.apply)`.
   */
  final case class DrainingControl[T](control: Control, streamCompletion: Future[T]) {

    /** Stops the source, waits for the stream to complete, and then shuts the consumer down. */
    def drainAndShutdown(): Future[T] = control.drainAndShutdown(streamCompletion)
  }

  /** Returns a source that emits records without committing their offsets. */
  def plainSource[K, V](settings: ConsumerSettings[K, V], subscription: Subscription): Source[ConsumerRecord[K, V], Control] =
    controlled(client.Consumer.plainSource(settings, subscription))

  /** Returns a source that emits each record with an offset, which you commit after processing the record. */
  def committableSource[K, V](
      settings: ConsumerSettings[K, V],
      subscription: Subscription): Source[CommittableMessage[K, V], Control] =
    controlled(client.Consumer.committableSource(settings, subscription))

  /**
   * Emits a separate source for each partition that is assigned to this consumer. You must run
   * every emitted source.
   */
  def committablePartitionedSource[K, V](
      settings: ConsumerSettings[K, V],
      subscription: Subscription): Source[(TopicPartition, Source[CommittableMessage[K, V], NotUsed]), Control] =
    controlled(client.Consumer.committablePartitionedSource(settings, subscription)).map(it => (it.first, it.second.asScala))

  /**
   * Restarts a failed consumer with a backoff. The function `consumer` creates the source for each
   * attempt.
   */
  def restartOnFailures[T](settings: RestartSettings)(consumer: () => Source[T, Control]): Source[T, Control] =
    controlled(client.Consumer.restartOnFailures[T](settings, () => consumer().mapMaterializedValue(_.asJava).asJava))

  private[scaladsl] def controlled[T](source: javadsl.Source[T, client.Consumer.Control]): Source[T, Control] =
    source.asScala.mapMaterializedValue(new Control(_))
}

/**
 * Commits the offsets of processed records in batches. See `io.tidemark.client.Committer` for the
 * full contract.
 */
object Committer {

  /** Returns a flow that commits the offsets that it receives. */
  def flow(settings: CommitterSettings): Flow[CommittableOffset, Done, NotUsed] = client.Committer.flow(settings).asScala

  /** Returns a sink that commits the offsets that it receives. */
  def sink(settings: CommitterSettings): Sink[CommittableOffset, Future[Done]] =
    client.Committer.sink(settings).asScala.mapMaterializedValue(_.future)
}

/**
 * Builds streams that consume, transform and produce records exactly once. See
 * `io.tidemark.client.Transactional` for the full contract.
 */
object Transactional {

  /**
   * Returns a source of records whose offsets are committed by `Transactional.flow` or
   * `Transactional.sink`.
   */
  def source[K, V](settings: ConsumerSettings[K, V], subscription: Subscription): Source[Message[K, V], Consumer.Control] =
    Consumer.controlled(client.Transactional.source(settings, subscription))

  /** Returns a flow that writes records and commits the consumed offsets in the same transaction. */
  def flow[K, V](settings: ProducerSettings[K, V], transactionalId: String): Flow[Envelope[K, V], Envelope[K, V], NotUsed] =
    client.Transactional.flow(settings, transactionalId).asScala

  /** Works like `flow`, but ends the stream and materializes a future of its completion. */
  def sink[K, V](settings: ProducerSettings[K, V], transactionalId: String): Sink[Envelope[K, V], Future[Done]] =
    client.Transactional.sink(settings, transactionalId).asScala.mapMaterializedValue(_.future)
}
