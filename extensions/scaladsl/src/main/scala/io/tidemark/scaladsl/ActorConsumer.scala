package io.tidemark.scaladsl

import akka.actor.typed.Behavior
import io.tidemark.client
import scala.jdk.CollectionConverters._

/** Consumes a partition into a typed actor. See `io.tidemark.client.ActorConsumer` for the full contract. */
object ActorConsumer {

  /** Runs the behavior, and sends it the partition's records one at a time, each wrapped by `toMessage`. */
  def consume[K, V, M](settings: ConsumerSettings[K, V], partition: TopicPartition, start: StartPosition)(
      toMessage: PartitionEvent[K, V] => M)(behavior: Behavior[M]): Behavior[M] =
    client.ActorConsumer.consume[K, V, M](settings, partition, start, event => toMessage(event), behavior)

  /** Reads the partition up to its end, and then becomes the behavior for each key's latest value. */
  def load[K, V, M](settings: ConsumerSettings[K, V], partition: TopicPartition)(
      createBehavior: Map[K, V] => Behavior[M]): Behavior[M] =
    client.ActorConsumer.load[K, V, M](settings, partition, values => createBehavior(values.asScala.toMap))
}
