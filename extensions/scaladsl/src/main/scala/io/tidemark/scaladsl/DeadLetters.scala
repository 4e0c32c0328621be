package io.tidemark.scaladsl

import akka.NotUsed
import akka.stream.scaladsl.FlowWithContext
import io.tidemark.client
import scala.concurrent.Future
import scala.concurrent.duration.FiniteDuration
import scala.jdk.DurationConverters._
import scala.jdk.FutureConverters._
import scala.jdk.OptionConverters._

/**
 * Moves the records that your code cannot process to a dead-letter topic. See
 * `io.tidemark.client.DeadLetters` for the full contract.
 */
object DeadLetters {

  /**
   * Calls the handler up to `attempts` times for each record, and keeps the order. Emits the
   * handler's result, or `None` when the record's dead letter is stored.
   */
  def flowWithContext[K, V, R, C](settings: ConsumerSettings[K, V], parallelism: Int, attempts: Int, backoff: FiniteDuration)(
      handler: ConsumerRecord[K, V] => Future[R]): FlowWithContext[ConsumerRecord[K, V], C, Option[R], C, NotUsed] =
    client.DeadLetters
      .flowWithContext[K, V, R, C](settings, parallelism, attempts, backoff.toJava, record => handler(record).asJava)
      .asScala
      .map(_.toScala)
}
