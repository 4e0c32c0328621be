package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import akka.NotUsed
import akka.stream.scaladsl.Source
import io.tidemark.recipes
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.OptionConverters._
import scala.reflect.ClassTag

/**
 * A replicated, linearizable map with string keys. Each value has a revision, on which a write can
 * be made conditional. See `io.tidemark.recipes.ReplicatedMap` for the full contract.
 */
@ApiMayChange
final class ReplicatedMap[V] private (val asJava: recipes.ReplicatedMap[V]) {

  /** Returns the key's current value and revision, or `None` if the key is absent. */
  def get(key: String): Future[Option[Versioned[V]]] = asJava.get(key).futureOf(_.toScala)

  /** Works like `get`, but reads this node's replica, which may be stale. */
  def getLocal(key: String): Future[Option[Versioned[V]]] = asJava.getLocal(key).futureOf(_.toScala)

  /** Stores the value and returns its revision. */
  def put(key: String, value: V): Future[Long] = asJava.put(key, value).futureOf(_.longValue)

  /** Stores the value if the key is absent. Returns the new revision, or `None` if the key exists. */
  def putIfAbsent(key: String, value: V): Future[Option[Long]] = asJava.putIfAbsent(key, value).futureOf(_.toScala)

  /**
   * Stores the value if the key still has the given revision. Returns the new revision, or `None`
   * otherwise.
   */
  def compareAndSet(key: String, revision: Long, value: V): Future[Option[Long]] =
    asJava.compareAndSet(key, revision, value).futureOf(_.toScala)

  /** Removes the key, and returns whether it existed. */
  def remove(key: String): Future[Boolean] = asJava.remove(key).futureOf(_.booleanValue)

  /** Removes the key if it still has the given revision, and returns whether it was removed. */
  def remove(key: String, revision: Long): Future[Boolean] = asJava.remove(key, revision).futureOf(_.booleanValue)

  /** Returns a source that emits the key's value as it changes, and `None` when the key is absent. */
  def watch(key: String): Source[Option[Versioned[V]], NotUsed] = asJava.watch(key).asScala.map(_.toScala)

  /**
   * Emits the keys that start with `prefix`, in sorted order. The result is not a snapshot, because
   * the map can change while it is read.
   */
  def keys(prefix: String = ""): Source[String, NotUsed] = asJava.keys(prefix).asScala
}

@ApiMayChange
object ReplicatedMap {

  /** Starts a map whose values are stored as JSON. Call this method on every node. */
  def apply[V: ClassTag](machines: Machines, name: String, changes: SchemaChange*): ReplicatedMap[V] =
    new ReplicatedMap(recipes.ReplicatedMap.of(machines.asJava, name, plainClass[V], changes.map(_.asJava): _*))

  /** Starts a map whose values contain classes that need converters. Call this method on every node. */
  def withConverters[V: ClassTag](
      machines: Machines,
      name: String,
      converters: Seq[ValueConverter],
      changes: SchemaChange*): ReplicatedMap[V] = {
    val all = scala.jdk.javaapi.CollectionConverters.asJava(converters.map(_.asJava))
    new ReplicatedMap(recipes.ReplicatedMap.of(machines.asJava, name, plainClass[V], all, changes.map(_.asJava): _*))
  }

  /** Like `withConverters`, but with your own number of partitions. Call this method on every node. */
  def withPartitions[V: ClassTag](
      machines: Machines,
      name: String,
      partitions: Int,
      converters: Seq[ValueConverter],
      changes: SchemaChange*): ReplicatedMap[V] = {
    val all = scala.jdk.javaapi.CollectionConverters.asJava(converters.map(_.asJava))
    val steps = changes.map(_.asJava)
    new ReplicatedMap(recipes.ReplicatedMap.of(machines.asJava, name, partitions, plainClass[V], all, steps: _*))
  }

  /** Starts a map with your own serialization and number of partitions. Call this method on every node. */
  def apply[V](
      machines: Machines,
      name: String,
      partitions: Int,
      serializer: Serializer[V],
      deserializer: Deserializer[V]): ReplicatedMap[V] =
    new ReplicatedMap(recipes.ReplicatedMap.of(machines.asJava, name, partitions, serializer, deserializer))
}
