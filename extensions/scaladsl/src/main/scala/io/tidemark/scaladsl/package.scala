package io.tidemark

import akka.NotUsed
import akka.actor.ClassicActorSystemProvider
import io.tidemark.scaladsl.internal.Conversions._
import java.time.Instant
import scala.concurrent.duration.FiniteDuration
import scala.jdk.CollectionConverters._
import scala.jdk.DurationConverters._
import scala.language.implicitConversions
import scala.reflect.ClassTag

/**
 * The Scala API of Tidemark. Import `io.tidemark.scaladsl._`, and start at [[Tidemark]].
 *
 * Each class wraps the Java class of the same name, and has the same guarantees and errors. `asJava`
 * returns the wrapped object. Settings and records are the Java classes themselves.
 */
package object scaladsl {

  /** Converts Scala durations implicitly, so that you can pass `5.seconds` to settings and timers. */
  implicit def tidemarkDuration(duration: FiniteDuration): java.time.Duration = duration.toJava

  type Command[S, R] = machines.Command[S, R]
  type Query[S, R] = machines.Query[S, R]
  type EffectBuilder[E, S] = machines.Effect.Builder[E, S]
  type Effect[E, S, R] = machines.Effect[E, S, R]
  type Effects[E, S] = machines.Effects[E, S]
  type MachineException = machines.MachineException

  type CommittableMessage[K, V] = client.CommittableMessage[K, V]
  type CommittableOffset = client.CommittableOffset
  type ConsumerRecord[K, V] = client.ConsumerRecord[K, V]
  type RecordMetadata = client.RecordMetadata
  type Subscription = client.Subscription
  type TopicException = client.TopicException
  type Versioned[V] = recipes.Versioned[V]

  type Serializer[T] = serialization.Serializer[T]

  /**
   * Creates serializers for keys and values. See `io.tidemark.serialization.Serializer` for the
   * full contract.
   */
  object Serializer {
    def string: Serializer[String] = serialization.Serializer.string()
    def bytes: Serializer[Array[Byte]] = serialization.Serializer.bytes()

    /**
     * Writes case classes and sealed traits as JSON, including the options and collections that
     * they contain.
     */
    def json[T: ClassTag]: Serializer[T] = serialization.Serializer.json(plainClass[T])
    def ofSystem[T](system: ClassicActorSystemProvider): Serializer[T] =
      serialization.Serializer.ofSystem[T](system)
  }

  type Deserializer[T] = serialization.Deserializer[T]

  /**
   * Creates deserializers for keys and values. See `io.tidemark.serialization.Deserializer` for the
   * full contract.
   */
  object Deserializer {
    def string: Deserializer[String] = serialization.Deserializer.string()
    def bytes: Deserializer[Array[Byte]] = serialization.Deserializer.bytes()
    def json[T: ClassTag]: Deserializer[T] = serialization.Deserializer.json(plainClass[T])
    def ofSystem[T](system: ClassicActorSystemProvider)(implicit tag: ClassTag[T]): Deserializer[T] =
      serialization.Deserializer.ofSystem(system, tag.runtimeClass.asInstanceOf[Class[T]])
  }

  type ProducerSettings[K, V] = client.ProducerSettings[K, V]

  /** Creates a producer's settings from a client and the serializers for keys and values. */
  object ProducerSettings {
    def apply[K, V](tidemark: TidemarkClient, keys: Serializer[K], values: Serializer[V]): ProducerSettings[K, V] =
      client.ProducerSettings.create(tidemark.asJava, keys, values)
  }

  type ConsumerSettings[K, V] = client.ConsumerSettings[K, V]

  /** Creates a consumer's settings from a client and the deserializers for keys and values. */
  object ConsumerSettings {
    def apply[K, V](tidemark: TidemarkClient, keys: Deserializer[K], values: Deserializer[V]): ConsumerSettings[K, V] =
      client.ConsumerSettings.create(tidemark.asJava, keys, values)
  }

  type CommitterSettings = client.CommitterSettings

  /** Creates the settings that control how `Committer` batches offsets. */
  object CommitterSettings {
    def apply(tidemark: TidemarkClient): CommitterSettings = client.CommitterSettings.create(tidemark.asJava)
  }

  type ProducerRecord[K, V] = client.ProducerRecord[K, V]

  /** Creates a record to send, optionally to a specific partition. */
  object ProducerRecord {
    def apply[K, V](topic: String, key: K, value: V): ProducerRecord[K, V] =
      new client.ProducerRecord[K, V](topic, key, value)
    def apply[K, V](topic: String, partition: Int, key: K, value: V): ProducerRecord[K, V] =
      new client.ProducerRecord[K, V](topic, partition, key, value)
  }

  type ProducerMessage[K, V, P] = client.ProducerMessage[K, V, P]

  type Committable = client.Committable
  type CommittableOffsetBatch = client.CommittableOffsetBatch
  type PartitionOffset = client.PartitionOffset

  /**
   * Combines records with a value that a producer's flow passes through to their result. `apply`
   * creates the input of `Producer.flow`. The other methods create envelopes, as in Alpakka Kafka.
   */
  object ProducerMessage {
    def apply[K, V, P](record: ProducerRecord[K, V], passThrough: P): ProducerMessage[K, V, P] =
      new client.ProducerMessage(record, passThrough)

    type Envelope[K, V, P] = client.ProducerMessage.Envelope[K, V, P]
    type Message[K, V, P] = client.ProducerMessage.Message[K, V, P]
    type MultiMessage[K, V, P] = client.ProducerMessage.MultiMessage[K, V, P]
    type PassThroughMessage[K, V, P] = client.ProducerMessage.PassThroughMessage[K, V, P]
    type Results[K, V, P] = client.ProducerMessage.Results[K, V, P]
    type Result[K, V, P] = client.ProducerMessage.Result[K, V, P]
    type MultiResult[K, V, P] = client.ProducerMessage.MultiResult[K, V, P]
    type MultiResultPart[K, V] = client.ProducerMessage.MultiResultPart[K, V]
    type PassThroughResult[K, V, P] = client.ProducerMessage.PassThroughResult[K, V, P]

    /** Returns an envelope with one record. */
    def single[K, V, P](record: ProducerRecord[K, V], passThrough: P): Envelope[K, V, P] = Message(record, passThrough)
    def single[K, V](record: ProducerRecord[K, V]): Envelope[K, V, NotUsed] = Message[K, V, NotUsed](record, NotUsed)

    /** Returns an envelope with any number of records. */
    def multi[K, V, P](records: Seq[ProducerRecord[K, V]], passThrough: P): Envelope[K, V, P] = MultiMessage(records, passThrough)
    def multi[K, V](records: Seq[ProducerRecord[K, V]]): Envelope[K, V, NotUsed] = MultiMessage[K, V, NotUsed](records, NotUsed)

    /** Returns an envelope without records, whose offset is still committed. */
    def passThrough[K, V, P](passThrough: P): Envelope[K, V, P] = PassThroughMessage[K, V, P](passThrough)
    def passThrough[K, V](): Envelope[K, V, NotUsed] = PassThroughMessage[K, V, NotUsed](NotUsed)

    object Message {
      def apply[K, V, P](record: ProducerRecord[K, V], passThrough: P): Message[K, V, P] = new Message[K, V, P](record, passThrough)
      def unapply[K, V, P](message: Message[K, V, P]): Some[(ProducerRecord[K, V], P)] = Some((message.record, message.passThrough))
    }

    object MultiMessage {
      def apply[K, V, P](records: Seq[ProducerRecord[K, V]], passThrough: P): MultiMessage[K, V, P] =
        new MultiMessage[K, V, P](records.asJava, passThrough)
    }

    object PassThroughMessage {
      def apply[K, V, P](passThrough: P): PassThroughMessage[K, V, P] = new PassThroughMessage[K, V, P](passThrough)
    }

    object Result {
      def unapply[K, V, P](result: Result[K, V, P]): Some[(RecordMetadata, Message[K, V, P])] =
        Some((result.metadata, Message(result.message.record, result.passThrough)))
    }

    object MultiResult {
      def unapply[K, V, P](result: MultiResult[K, V, P]): Some[(Seq[MultiResultPart[K, V]], P)] =
        Some((result.parts.asScala.toSeq, result.passThrough))
    }

    object MultiResultPart {
      def unapply[K, V](part: MultiResultPart[K, V]): Some[(RecordMetadata, ProducerRecord[K, V])] = Some((part.metadata, part.record))
    }

    object PassThroughResult {
      def unapply[K, V, P](result: PassThroughResult[K, V, P]): Some[P] = Some(result.passThrough)
    }
  }

  type NewTopic = client.NewTopic

  /** Creates the definition of a topic for `ensureTopic` or `createTopic`. */
  object NewTopic {
    def apply(
        name: String,
        partitions: Int,
        replicationFactor: Int = client.NewTopic.DEFAULT_REPLICAS,
        configs: Map[String, String] = Map.empty): NewTopic =
      client.NewTopic.of(name, partitions, replicationFactor).withConfigs(configs.asJava)
  }

  type TopicPartition = client.TopicPartition

  /** Identifies a partition by its topic's name and its index. */
  object TopicPartition {
    def apply(topic: String, partition: Int): TopicPartition = new client.TopicPartition(topic, partition)
  }

  type StartPosition = client.StartPosition

  /** Where a consumer starts to read. A record's `nextPosition` returns an `At`, which you can store. */
  object StartPosition {
    type At = client.StartPosition.At
    val Beginning: At = client.StartPosition.BEGINNING
    val Earliest: StartPosition = new client.StartPosition.Earliest()
    val Latest: StartPosition = new client.StartPosition.Latest()
    def Since(time: Instant): StartPosition = new client.StartPosition.Since(time)
  }

  type PartitionEvent[K, V] = client.PartitionEvent[K, V]

  /** The kinds of events that [[ActorConsumer]] sends to an actor. */
  object PartitionEvent {
    type Received[K, V] = client.PartitionEvent.Received[K, V]
    type CaughtUp[K, V] = client.PartitionEvent.CaughtUp[K, V]
    type PositionLost[K, V] = client.PartitionEvent.PositionLost[K, V]
  }

  /**
   * Selects the topics or partitions that a consumer reads. See `io.tidemark.client.Subscriptions`
   * for the full contract.
   */
  object Subscriptions {
    def topics(names: String*): Subscription = client.Subscriptions.topics(names.toSet.asJava)
    def topicPattern(pattern: String): Subscription = client.Subscriptions.topicPattern(pattern)
    def assignment(starts: Map[TopicPartition, StartPosition]): Subscription =
      client.Subscriptions.assignment(starts.asJava)
    def assignmentOffsetsForTimes(times: Map[TopicPartition, Instant]): Subscription =
      client.Subscriptions.assignmentOffsetsForTimes(times.asJava)
    def assignmentFromEarliest(partitions: TopicPartition*): Subscription =
      client.Subscriptions.assignmentFromEarliest(partitions: _*)
    def assignmentFromLatest(partitions: TopicPartition*): Subscription =
      client.Subscriptions.assignmentFromLatest(partitions: _*)
  }
}
