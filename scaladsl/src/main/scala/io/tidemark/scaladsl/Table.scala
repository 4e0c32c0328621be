package io.tidemark.scaladsl

import akka.stream.scaladsl.Source
import akka.{Done, NotUsed}
import io.tidemark.client
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.CollectionConverters._
import scala.jdk.OptionConverters._

/** The last value of each key of a topic, in memory. */
final class Table[K, V] private (val asJava: client.Table[K, V]) extends AutoCloseable {
  def caughtUp(): Future[Done] = asJava.caughtUp().future
  def get(key: K): Option[V] = asJava.get(key).toScala
  def snapshot(): Map[K, V] = asJava.snapshot().asScala.toMap

  /** A deleted key has no value. */
  def changes(): Source[(K, Option[V]), NotUsed] = asJava.changes().asScala.map(it => (it.key, Option(it.value)))

  def stop(): Future[Done] = asJava.stop().future

  override def close(): Unit = asJava.close()
}

object Table {
  def apply[K, V](settings: ConsumerSettings[K, V], topic: String): Table[K, V] = new Table(client.Table.of(settings, topic))
}
