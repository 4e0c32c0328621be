package io.tidemark.scaladsl

import akka.actor.typed.ActorSystem
import akka.stream.scaladsl.{Sink, Source}
import io.tidemark.testkit.TidemarkTestKit
import java.time.Instant
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.{Tag, Test}
import scala.concurrent.duration._
import scala.concurrent.{Await, ExecutionContext, Future}
import scala.util.Using

class ConsumerSourcesTest {
  private def await[T](future: Future[T]): T = Await.result(future, 1.minute)

  @Tag("long")
  @Test def a_record_of_a_matching_topic_that_cannot_be_handled_is_replayed_from_the_dead_letters(): Unit =
    Using.resource(TidemarkTestKit.singleNode().start()) { nodes =>
      nodes.createTopic("orders-eu", 1)
      nodes.createTopic("dead", 1)
      implicit val system: ActorSystem[Void] = nodes.node(1)
      implicit val executor: ExecutionContext = system.executionContext
      val client = Tidemark(system).client
      val out = ProducerSettings(client, Serializer.string, Serializer.string)
      val in = ConsumerSettings(client, Deserializer.string, Deserializer.string).withGroupId("billing").withDeadLetterTopic("dead")
      await(Source(List("1", "many", "3")).map(ProducerRecord("orders-eu", "anna", _)).runWith(Producer.plainSink(out)))

      val results = Consumer
        .sourceWithOffsetContext(in, Subscriptions.topicPattern("orders-.*"))
        .via(DeadLetters.flowWithContext(in, parallelism = 2, attempts = 2, backoff = 1.milli)(record => Future(record.value.toInt)))
        .asSource
        .map { case (cups, offset) => (cups, offset.offset) }
        .take(3)
        .runWith(Sink.seq)

      assertEquals(Seq((Some(1), 0L), (None, 1L), (Some(3), 2L)), await(results))
      val replays = Seq(
        Consumer.replaySource(in, "dead", StartPosition.Since(Instant.EPOCH)),
        Consumer.replaySource(in, Map(TopicPartition("dead", 0) -> StartPosition.Beginning)),
        Consumer.followingSource(in, "dead", StartPosition.Earliest).take(1))
      replays.foreach(replay => assertEquals(Seq("many"), await(replay.map(_.value).runWith(Sink.seq))))
    }
}
