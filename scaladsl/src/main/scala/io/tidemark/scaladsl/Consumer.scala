package io.tidemark.scaladsl

import akka.stream.scaladsl.{Flow, Sink, Source}
import akka.stream.{javadsl, RestartSettings}
import akka.{Done, NotUsed}
import io.tidemark.client
import io.tidemark.client.Transactional.{Envelope, Message}
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.FutureConverters._

/** Sources of records. */
object Consumer {

  /** Stops a running consumer. */
  final class Control private[scaladsl] (val asJava: client.Consumer.Control) {
    def stop(): Future[Done] = asJava.stop().future
    def shutdown(): Future[Done] = asJava.shutdown().future
    def isShutdown: Future[Done] = asJava.isShutdown.future

    /** Stops the source, waits until the stream has committed all records, and leaves the group. */
    def drainAndShutdown[T](streamCompletion: Future[T]): Future[T] =
      asJava.drainAndShutdown(streamCompletion.asJava).future
  }

  /** Use it as `toMat(sink)(DrainingControl.apply)`. */
  final case class DrainingControl[T](control: Control, streamCompletion: Future[T]) {
    def drainAndShutdown(): Future[T] = control.drainAndShutdown(streamCompletion)
  }

  /** Records without commits. */
  def plainSource[K, V](settings: ConsumerSettings[K, V], subscription: Subscription): Source[ConsumerRecord[K, V], Control] =
    controlled(client.Consumer.plainSource(settings, subscription))

  /** Records with their offsets, to be committed after processing. */
  def committableSource[K, V](
      settings: ConsumerSettings[K, V],
      subscription: Subscription): Source[CommittableMessage[K, V], Control] =
    controlled(client.Consumer.committableSource(settings, subscription))

  /** A source for each partition that this consumer gets. Run each of them. */
  def committablePartitionedSource[K, V](
      settings: ConsumerSettings[K, V],
      subscription: Subscription): Source[(TopicPartition, Source[CommittableMessage[K, V], NotUsed]), Control] =
    controlled(client.Consumer.committablePartitionedSource(settings, subscription)).map(it => (it.first, it.second.asScala))

  /** Restarts a consumer's stream after each failure. */
  def restartOnFailures[T](settings: RestartSettings)(consumer: () => Source[T, Control]): Source[T, Control] =
    controlled(client.Consumer.restartOnFailures[T](settings, () => consumer().mapMaterializedValue(_.asJava).asJava))

  private[scaladsl] def controlled[T](source: javadsl.Source[T, client.Consumer.Control]): Source[T, Control] =
    source.asScala.mapMaterializedValue(new Control(_))
}

/** Commits offsets in batches. */
object Committer {
  def flow(settings: CommitterSettings): Flow[CommittableOffset, Done, NotUsed] = client.Committer.flow(settings).asScala

  def sink(settings: CommitterSettings): Sink[CommittableOffset, Future[Done]] =
    client.Committer.sink(settings).asScala.mapMaterializedValue(_.future)
}

/** Reads, processes and writes exactly once. */
object Transactional {
  def source[K, V](settings: ConsumerSettings[K, V], subscription: Subscription): Source[Message[K, V], Consumer.Control] =
    Consumer.controlled(client.Transactional.source(settings, subscription))

  def flow[K, V](settings: ProducerSettings[K, V], transactionalId: String): Flow[Envelope[K, V], Envelope[K, V], NotUsed] =
    client.Transactional.flow(settings, transactionalId).asScala

  def sink[K, V](settings: ProducerSettings[K, V], transactionalId: String): Sink[Envelope[K, V], Future[Done]] =
    client.Transactional.sink(settings, transactionalId).asScala.mapMaterializedValue(_.future)
}
