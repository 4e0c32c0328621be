package io.tidemark.scaladsl

import akka.Done
import io.tidemark.entities
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.CollectionConverters._

/** Publishes the events of machines to topics. It needs the dependency `tidemark-entities`. */
final class Outbox private (val asJava: entities.Outbox) {

  /** Stops publishing on this node. The other nodes take over its partitions. */
  def stop(): Future[Done] = asJava.stop().future

  /** Gives up an event that keeps failing. */
  def skip(id: String, sequenceNr: Long): Future[Done] = asJava.skip(id, sequenceNr).done
}

object Outbox {

  /** Call it on each node, right after `init`. `records` gets a machine's ID and one event. */
  def start[E, K, V](machines: MachineSet[E, _], name: String, producer: ProducerSettings[K, V])(
      records: (String, E) => Seq[ProducerRecord[K, V]]): Outbox = {
    val messages: java.util.function.BiFunction[String, E, java.util.List[ProducerRecord[K, V]]] = records(_, _).asJava
    new Outbox(entities.Outbox.start[E, K, V](machines.asJava, name, producer, messages))
  }

  /** Forgets an outbox that no node runs any more, so that it holds back no events. */
  def remove(machines: MachineSet[_, _], name: String): Future[Done] = entities.Outbox.remove(machines.asJava, name).done
}
