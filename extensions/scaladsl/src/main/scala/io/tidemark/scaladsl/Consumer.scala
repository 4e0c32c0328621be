package io.tidemark.scaladsl

import akka.stream.scaladsl.{Flow, Sink, Source, SourceWithContext}
import akka.stream.{javadsl, RestartSettings}
import akka.{Done, NotUsed}
import io.tidemark.client
import io.tidemark.client.Transactional.{Envelope, Message}
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.CollectionConverters._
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

  /** Works like `committableSource`, but carries each record's offset as the context. */
  def sourceWithOffsetContext[K, V](
      settings: ConsumerSettings[K, V],
      subscription: Subscription): SourceWithContext[ConsumerRecord[K, V], CommittableOffset, Control] =
    client.Consumer.sourceWithOffsetContext(settings, subscription).asScala.mapMaterializedValue(new Control(_))

  /** Reads all partitions of a topic from a position, and completes at the ends that they had when the stream started. */
  def replaySource[K, V](settings: ConsumerSettings[K, V], topic: String, start: StartPosition): Source[ConsumerRecord[K, V], NotUsed] =
    client.Consumer.replaySource(settings, topic, start).asScala

  /** Reads each of these partitions from its position, and completes at the ends that they had when the stream started. */
  def replaySource[K, V](
      settings: ConsumerSettings[K, V],
      starts: Map[TopicPartition, StartPosition]): Source[ConsumerRecord[K, V], NotUsed] =
    client.Consumer.replaySource(settings, starts.asJava).asScala

  /** Reads all partitions of a topic from a position, and continues with new records and new partitions. */
  def followingSource[K, V](settings: ConsumerSettings[K, V], topic: String, start: StartPosition): Source[ConsumerRecord[K, V], NotUsed] =
    client.Consumer.followingSource(settings, topic, start).asScala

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
  import akka.stream.scaladsl.FlowWithContext

  /** Returns a flow that commits the offsets that it receives. */
  def flow(settings: CommitterSettings): Flow[CommittableOffset, Done, NotUsed] = client.Committer.flow(settings).asScala

  /** Returns a sink that commits the offsets that it receives. */
  def sink(settings: CommitterSettings): Sink[CommittableOffset, Future[Done]] =
    client.Committer.sink(settings).asScala.mapMaterializedValue(_.future)

  /** Returns a flow that commits the offsets in the stream's context, and emits each committed batch as a context. */
  def flowWithOffsetContext[E](settings: CommitterSettings): FlowWithContext[E, Committable, NotUsed, CommittableOffsetBatch, NotUsed] =
    client.Committer.flowWithOffsetContext[E, Committable](settings).asScala

  /** Returns a sink that commits the offsets in the stream's context. */
  def sinkWithOffsetContext[E](settings: CommitterSettings): Sink[(E, Committable), Future[Done]] =
    client.Committer.sinkWithOffsetContext[E, Committable](settings).asScala
      .contramap[(E, Committable)](it => akka.japi.Pair(it._1, it._2))
      .mapMaterializedValue(_.future)
}

/**
 * Builds streams that consume, transform and produce records exactly once. See
 * `io.tidemark.client.Transactional` for the full contract.
 */
object Transactional {
  import akka.stream.scaladsl.{FlowWithContext, SourceWithContext}

  /**
   * Returns a source of records whose offsets are committed by `Transactional.flow` or
   * `Transactional.sink`.
   */
  def source[K, V](settings: ConsumerSettings[K, V], subscription: Subscription): Source[Message[K, V], Consumer.Control] =
    Consumer.controlled(client.Transactional.source(settings, subscription))

  /** Works like `source`, but carries each record's offset as the context. */
  def sourceWithOffsetContext[K, V](
      settings: ConsumerSettings[K, V],
      subscription: Subscription): SourceWithContext[ConsumerRecord[K, V], PartitionOffset, Consumer.Control] =
    source(settings, subscription).asSourceWithContext(_.partitionOffset).map(_.record)

  /** Returns a flow that writes records and commits the consumed offsets in the same transaction. */
  def flow[K, V](
      settings: ProducerSettings[K, V],
      transactionalId: String): Flow[ProducerMessage.Envelope[K, V, PartitionOffset], Envelope[K, V], NotUsed] =
    client.Transactional.flow[K, V, ProducerMessage.Envelope[K, V, PartitionOffset]](settings, transactionalId).asScala

  /** Works like `flow`, but ends the stream and materializes a future of its completion. */
  def sink[K, V](
      settings: ProducerSettings[K, V],
      transactionalId: String): Sink[ProducerMessage.Envelope[K, V, PartitionOffset], Future[Done]] =
    client.Transactional
      .sink[K, V, ProducerMessage.Envelope[K, V, PartitionOffset]](settings, transactionalId)
      .asScala
      .mapMaterializedValue(_.future)

  /** Works like `flow`, but for the offsets that `sourceWithOffsetContext` carries. */
  def flowWithOffsetContext[K, V](settings: ProducerSettings[K, V], transactionalId: String)
      : FlowWithContext[ProducerMessage.Envelope[K, V, NotUsed], PartitionOffset, Envelope[K, V], PartitionOffset, NotUsed] =
    client.Transactional.flowWithOffsetContext(settings, transactionalId).asScala

  /** Works like `sink`, but for the offsets that `sourceWithOffsetContext` carries. */
  def sinkWithOffsetContext[K, V](
      settings: ProducerSettings[K, V],
      transactionalId: String): Sink[(ProducerMessage.Envelope[K, V, NotUsed], PartitionOffset), Future[Done]] =
    sink(settings, transactionalId)
      .contramap[(ProducerMessage.Envelope[K, V, NotUsed], PartitionOffset)](it => it._1.withPassThrough[PartitionOffset](it._2))
}
