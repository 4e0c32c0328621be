package io.tidemark.scaladsl

import akka.Done
import io.tidemark.client.{BrokerDescription, CompactionResult, GroupDescription}
import io.tidemark.common.{Acl, GroupState, QuorumInfo}
import io.tidemark.scaladsl.internal.Conversions._
import java.util.UUID
import scala.concurrent.Future
import scala.jdk.CollectionConverters._

/**
 * Administers topics, consumer groups, nodes and access control lists (ACLs). Less common
 * operations are available through `asJava`. See `io.tidemark.client.TidemarkAdmin` for the full
 * contract.
 */
final class TidemarkAdmin private[scaladsl] (val asJava: io.tidemark.client.TidemarkAdmin) {

  /** Returns the IDs of the topics by name. */
  def listTopics(): Future[Map[String, UUID]] = asJava.listTopics.futureOf(_.asScala.toMap)

  /** Creates a topic and returns its ID. The future fails if the topic already exists. */
  def createTopic(topic: NewTopic): Future[UUID] = asJava.createTopic(topic).future

  /** Deletes a topic with all its records. */
  def deleteTopic(topic: String): Future[Done] = asJava.deleteTopic(topic).future

  /** Deletes all state machines of a type that no node runs any more. */
  def removeMachineType(name: String): Future[Done] = asJava.removeMachineType(name).future

  /** Increases the topic's number of partitions to `total`. */
  def createPartitions(topic: String, total: Int): Future[Done] =
    asJava.createPartitions(topic, total, java.util.List.of()).future

  /** Returns the topic's settings by name. */
  def describeTopicConfigs(topic: String): Future[Map[String, String]] =
    asJava.describeTopicConfigs(topic).futureOf(_.asScala.toMap)

  /** Changes the settings in `set`, and restores the defaults of the settings in `reset`. */
  def alterTopicConfigs(topic: String, set: Map[String, String], reset: Seq[String] = Nil): Future[Done] =
    asJava.alterTopicConfigs(topic, set.asJava, reset.asJava).future

  /** Deletes the partition's records before `offset`, and returns the new log start offset. */
  def deleteRecords(topic: String, partition: Int, offset: Long): Future[Long] =
    asJava.deleteRecords(topic, partition, offset).futureOf(_.longValue)

  /** Compacts the topic now, instead of waiting for background compaction. */
  def compact(topic: String): Future[CompactionResult] = asJava.compact(topic).future

  /** Returns the state of each consumer group by group ID. */
  def listGroups(): Future[Map[String, GroupState]] = asJava.listGroups.futureOf(_.asScala.toMap)

  /** Describes a consumer group and its members. */
  def describeGroup(groupId: String): Future[GroupDescription] = asJava.describeGroup(groupId).future

  /** Sets the committed offsets from which a consumer group resumes. */
  def setGroupOffsets(groupId: String, offsets: Map[TopicPartition, Long]): Future[Done] =
    asJava.setGroupOffsets(groupId, offsets.transform((_, it) => Long.box(it)).asJava).future

  /** Moves a group past the records that were deleted before it read them, and returns the offsets that have changed. */
  def acceptLostPositions(groupId: String): Future[Map[TopicPartition, Long]] =
    asJava.acceptLostPositions(groupId).futureOf(_.asScala.toMap.transform((_, it) => it.longValue))

  /** Deletes a consumer group and its committed offsets. */
  def deleteGroup(groupId: String): Future[Done] = asJava.deleteGroup(groupId).future

  /** Describes the registered brokers. */
  def describeBrokers(): Future[Seq[BrokerDescription]] = asJava.describeBrokers.futureOf(_.asScala.toList)

  /** Describes the controller quorum. */
  def describeQuorum(): Future[QuorumInfo] = asJava.describeQuorum.future

  /** Starts moving a broker's replicas to other brokers. */
  def drainBroker(brokerId: Int): Future[Done] = asJava.drainBroker(brokerId).future

  /** Reverses `drainBroker`, so that the broker can receive replicas again. */
  def activateBroker(brokerId: Int): Future[Done] = asJava.activateBroker(brokerId).future

  /** Returns the cluster's ACL entries. */
  def listAcls(): Future[Seq[Acl]] = asJava.acls.list.futureOf(_.asScala.toList)

  /** Adds the given ACL entries. */
  def createAcls(acls: Seq[Acl]): Future[Done] = asJava.acls.create(acls.asJava).future

  /** Removes the given ACL entries. */
  def deleteAcls(acls: Seq[Acl]): Future[Done] = asJava.acls.delete(acls.asJava).future
}
