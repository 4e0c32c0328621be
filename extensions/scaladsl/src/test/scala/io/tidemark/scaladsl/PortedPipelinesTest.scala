package io.tidemark.scaladsl

import akka.Done
import akka.actor.typed.ActorSystem
import akka.stream.scaladsl.{RunnableGraph, Sink, Source}
import io.tidemark.common.IsolationLevel
import io.tidemark.scaladsl.Consumer.DrainingControl
import io.tidemark.testkit.TidemarkTestKit
import java.util.concurrent.{Semaphore, TimeUnit}
import org.junit.jupiter.api.Assertions.{assertEquals, assertTrue}
import org.junit.jupiter.api.{Tag, Test}
import scala.concurrent.duration._
import scala.concurrent.{Await, Future}
import scala.jdk.CollectionConverters._
import scala.util.Using

/** Pipelines that use only the names of Alpakka Kafka 4, apart from the imports and the settings. */
class PortedPipelinesTest {
  private def await[T](future: Future[T]): T = Await.result(future, 1.minute)

  @Tag("long")
  @Test def each_pipeline_writes_no_one_or_several_records_and_commits_all_offsets(): Unit =
    Using.resource(TidemarkTestKit.singleNode().start()) { nodes =>
      implicit val system: ActorSystem[Void] = nodes.node(1)
      val client = Tidemark(system).client
      val producerSettings = ProducerSettings(client, Serializer.string, Serializer.string)
      val committerSettings = CommitterSettings(client)
      val lines = Subscriptions.topics("lines")
      val seen = new Semaphore(0)
      nodes.createTopic("lines", 1)
      Using.resource(Producer(producerSettings)) { producer =>
        Seq("tea", "two coffees", "").foreach(line => producer.send(ProducerRecord("lines", "anna", line)))
      }
      assertEquals(3, nodes.read("lines", Deserializer.string, IsolationLevel.READ_COMMITTED).size)

      def wordsOf(topic: String, line: ConsumerRecord[String, String]): Seq[ProducerRecord[String, String]] = {
        seen.release()
        line.value.split(" ").toSeq.filter(_.nonEmpty).map(word => new ProducerRecord(topic, line.key, word))
      }

      def split[P](topic: String, line: ConsumerRecord[String, String], offset: P): ProducerMessage.Envelope[String, String, P] =
        wordsOf(topic, line) match {
          case Seq()     => ProducerMessage.passThrough(offset)
          case Seq(word) => ProducerMessage.single(word, offset)
          case words     => ProducerMessage.multi(words, offset)
        }

      def check(name: String)(pipeline: ConsumerSettings[String, String] => RunnableGraph[DrainingControl[Done]]): Unit = {
        nodes.createTopic(name, 1)
        val control = pipeline(ConsumerSettings(client, Deserializer.string, Deserializer.string).withGroupId(name)).run()
        assertTrue(seen.tryAcquire(3, 1, TimeUnit.MINUTES), name)
        await(control.drainAndShutdown())
        assertEquals(Seq("tea", "two", "coffees"), nodes.read(name, Deserializer.string, IsolationLevel.READ_COMMITTED).asScala.toSeq, name)
        val group = client.asJava.admin.describeGroup(name).toCompletableFuture.join()
        assertEquals(Seq(3L), group.partitions.values.asScala.map(_.committed).toSeq, name)
      }

      check("sink") { consumerSettings =>
        Consumer
          .committableSource(consumerSettings, lines)
          .map(message => split("sink", message.record, message.committableOffset))
          .toMat(Producer.committableSink(producerSettings, committerSettings))(DrainingControl.apply)
      }
      check("flexi") { consumerSettings =>
        Consumer
          .committableSource(consumerSettings, lines)
          .map(message => split("flexi", message.record, message.committableOffset))
          .via(Producer.flexiFlow(producerSettings))
          .map(_.passThrough)
          .toMat(Committer.sink(committerSettings))(DrainingControl.apply)
      }
      check("context-sink") { consumerSettings =>
        Consumer
          .sourceWithOffsetContext(consumerSettings, lines)
          .map(line => ProducerMessage.multi(wordsOf("context-sink", line)))
          .toMat(Producer.committableSinkWithOffsetContext(producerSettings, committerSettings))(DrainingControl.apply)
      }
      check("context-flow") { consumerSettings =>
        Consumer
          .sourceWithOffsetContext(consumerSettings, lines)
          .map(line => ProducerMessage.multi(wordsOf("context-flow", line)))
          .via(Producer.flowWithContext(producerSettings))
          .toMat(Committer.sinkWithOffsetContext(committerSettings))(DrainingControl.apply)
      }
      check("transactional") { consumerSettings =>
        Transactional
          .source(consumerSettings, lines)
          .map(message => split("transactional", message.record, message.partitionOffset))
          .toMat(Transactional.sink(producerSettings, "transactional"))(DrainingControl.apply)
      }
      check("produce") { consumerSettings =>
        Transactional
          .source(consumerSettings, lines)
          .map(message => message.produce(wordsOf("produce", message.record).asJava))
          .via(Transactional.flow(producerSettings, "produce"))
          .map(_.partitionOffset)
          .toMat(Sink.ignore)(DrainingControl.apply)
      }
      check("transactional-context") { consumerSettings =>
        Transactional
          .sourceWithOffsetContext(consumerSettings, lines)
          .map(line => ProducerMessage.multi(wordsOf("transactional-context", line)))
          .toMat(Transactional.sinkWithOffsetContext(producerSettings, "transactional-context"))(DrainingControl.apply)
      }

      val record = ProducerRecord("sink", "anna", "cake")
      val envelopes =
        List(ProducerMessage.single(record, 1), ProducerMessage.multi(Seq(record), 2), ProducerMessage.passThrough[String, String, Int](3))
      val described = Source(envelopes).via(Producer.flexiFlow(producerSettings)).map {
        case ProducerMessage.Result(metadata, ProducerMessage.Message(_, number)) => s"$number at ${metadata.offset}"
        case ProducerMessage.MultiResult(parts, number)                           => s"$number at ${parts.head.metadata.offset}"
        case ProducerMessage.PassThroughResult(number)                            => s"$number nowhere"
      }
      assertEquals(Seq("1 at 3", "2 at 4", "3 nowhere"), await(described.runWith(Sink.seq)))
    }
}
