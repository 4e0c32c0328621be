package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import akka.NotUsed
import akka.stream.scaladsl.Source
import io.tidemark.recipes
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.OptionConverters._
import scala.reflect.ClassTag

/** A linearizable map. Each write returns the new revision, or `None` if its condition fails. */
final class ReplicatedMap[V] private (val asJava: recipes.ReplicatedMap[V]) {
  def get(key: String): Future[Option[Versioned[V]]] = asJava.get(key).futureOf(_.toScala)

  /** Reads this node's copy, which may be old. */
  def getLocal(key: String): Future[Option[Versioned[V]]] = asJava.getLocal(key).futureOf(_.toScala)
  def put(key: String, value: V): Future[Long] = asJava.put(key, value).futureOf(_.longValue)
  def putIfAbsent(key: String, value: V): Future[Option[Long]] = asJava.putIfAbsent(key, value).futureOf(_.toScala)
  def compareAndSet(key: String, revision: Long, value: V): Future[Option[Long]] =
    asJava.compareAndSet(key, revision, value).futureOf(_.toScala)
  def remove(key: String): Future[Boolean] = asJava.remove(key).futureOf(_.booleanValue)
  def remove(key: String, revision: Long): Future[Boolean] = asJava.remove(key, revision).futureOf(_.booleanValue)
  def watch(key: String): Source[Option[Versioned[V]], NotUsed] = asJava.watch(key).asScala.map(_.toScala)

  /** The sorted keys that begin with `prefix`. It is no snapshot. */
  @ApiMayChange
  def keys(prefix: String = ""): Source[String, NotUsed] = asJava.keys(prefix).asScala
}

object ReplicatedMap {

  /** Starts a map with values in JSON. Call it on each node. */
  def apply[V: ClassTag](machines: Machines, name: String, changes: SchemaChange*): ReplicatedMap[V] =
    new ReplicatedMap(recipes.ReplicatedMap.of(machines.asJava, name, plainClass[V], changes.map(_.asJava): _*))

  def apply[V](
      machines: Machines,
      name: String,
      partitions: Int,
      serializer: Serializer[V],
      deserializer: Deserializer[V]): ReplicatedMap[V] =
    new ReplicatedMap(recipes.ReplicatedMap.of(machines.asJava, name, partitions, serializer, deserializer))
}
