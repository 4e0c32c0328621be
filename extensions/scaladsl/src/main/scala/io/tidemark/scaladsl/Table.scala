package io.tidemark.scaladsl

import akka.stream.scaladsl.Source
import akka.{Done, NotUsed}
import io.tidemark.client
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.CollectionConverters._
import scala.jdk.OptionConverters._

/**
 * Follows a topic and keeps the latest value of each key in memory. See `io.tidemark.client.Table`
 * for the full contract.
 */
final class Table[K, V] private (val asJava: client.Table[K, V]) extends AutoCloseable {

  /**
   * Completes when the table has all records that were committed before this call, up to each
   * partition's first open transaction.
   */
  def caughtUp(): Future[Done] = asJava.caughtUp().future

  /**
   * Returns the latest value that the table has read for the key, or `None` if the key is absent.
   * Throws an `IllegalStateException` until the table has loaded, or if that value is unreadable.
   */
  def get(key: K): Option[V] = asJava.get(key).toScala

  /**
   * Returns an immutable copy of the table's contents. Throws an `IllegalStateException` until the
   * table has loaded, or if the latest record of any key is unreadable.
   */
  def snapshot(): Map[K, V] = asJava.snapshot().asScala.toMap

  /**
   * Emits the current value of each key, followed by the changes, with `None` for a deleted key. A
   * slow stream skips to a key's latest value.
   */
  def changes(): Source[(K, Option[V]), NotUsed] = asJava.changes().asScala.map(it => (it.key, Option(it.value)))

  /** Stops reading the topic, and completes when the table has stopped. */
  def stop(): Future[Done] = asJava.stop().future

  /** Stops the table, for use as an `AutoCloseable`. */
  override def close(): Unit = asJava.close()
}

object Table {

  /** Creates a table and starts reading the topic. Use `caughtUp` to wait for the existing records. */
  def apply[K, V](settings: ConsumerSettings[K, V], topic: String): Table[K, V] = new Table(client.Table.of(settings, topic))
}
