package io.tidemark.scaladsl

import akka.Done
import akka.annotation.ApiMayChange
import io.tidemark.entities
import io.tidemark.scaladsl.internal.Conversions._
import scala.concurrent.Future
import scala.jdk.CollectionConverters._

/**
 * Publishes the events of state machines to topics. It requires the dependency `tidemark-entities`.
 * See `io.tidemark.entities.Outbox` for the full contract.
 */
@ApiMayChange
final class Outbox private (val asJava: entities.Outbox) {

  /** Stops publishing on this node. The other nodes take over its partitions. */
  def stop(): Future[Done] = asJava.stop().future

  /**
   * Skips an event that keeps failing, so that no records are published for it. The future fails if
   * the outbox is not failing at this event.
   */
  def skip(id: String, sequenceNr: Long): Future[Done] = asJava.skip(id, sequenceNr).done
}

object Outbox {

  /**
   * Starts publishing. Call this method on every node, directly after `Machines.init`. The function
   * `records` maps a state machine's ID and an event to the records to publish.
   */
  def start[E, K, V](machines: MachineSet[E, _], name: String, producer: ProducerSettings[K, V])(
      records: (String, E) => Seq[ProducerRecord[K, V]]): Outbox = {
    val messages: java.util.function.BiFunction[String, E, java.util.List[ProducerRecord[K, V]]] = records(_, _).asJava
    new Outbox(entities.Outbox.start[E, K, V](machines.asJava, name, producer, messages))
  }

  /** Removes an outbox that no node runs any more, so that events are no longer retained for it. */
  def remove(machines: MachineSet[_, _], name: String): Future[Done] = entities.Outbox.remove(machines.asJava, name).done
}
