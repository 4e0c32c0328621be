package io.tidemark.scaladsl

import akka.Done
import io.tidemark.client.{BrokerDescription, CompactionResult, GroupDescription}
import io.tidemark.common.{Acl, GroupState, QuorumInfo}
import io.tidemark.scaladsl.internal.Conversions._
import java.util.UUID
import scala.concurrent.Future
import scala.jdk.CollectionConverters._

/** Administration of topics, groups, nodes and ACLs. `asJava` also has the rare operations. */
final class TidemarkAdmin private[scaladsl] (val asJava: io.tidemark.client.TidemarkAdmin) {
  def listTopics(): Future[Map[String, UUID]] = asJava.listTopics.futureOf(_.asScala.toMap)
  def createTopic(topic: NewTopic): Future[UUID] = asJava.createTopic(topic).future
  def deleteTopic(topic: String): Future[Done] = asJava.deleteTopic(topic).future

  /** Deletes all machines of a type that no node runs. */
  def removeMachineType(name: String): Future[Done] = asJava.removeMachineType(name).future
  def createPartitions(topic: String, total: Int): Future[Done] =
    asJava.createPartitions(topic, total, java.util.List.of()).future
  def describeTopicConfigs(topic: String): Future[Map[String, String]] =
    asJava.describeTopicConfigs(topic).futureOf(_.asScala.toMap)
  def alterTopicConfigs(topic: String, set: Map[String, String], reset: Seq[String] = Nil): Future[Done] =
    asJava.alterTopicConfigs(topic, set.asJava, reset.asJava).future

  /** Returns the partition's new start offset. */
  def deleteRecords(topic: String, partition: Int, offset: Long): Future[Long] =
    asJava.deleteRecords(topic, partition, offset).futureOf(_.longValue)
  def compact(topic: String): Future[CompactionResult] = asJava.compact(topic).future

  def listGroups(): Future[Map[String, GroupState]] = asJava.listGroups.futureOf(_.asScala.toMap)
  def describeGroup(groupId: String): Future[GroupDescription] = asJava.describeGroup(groupId).future
  def setGroupOffsets(groupId: String, offsets: Map[TopicPartition, Long]): Future[Done] =
    asJava.setGroupOffsets(groupId, offsets.transform((_, it) => Long.box(it)).asJava).future
  def deleteGroup(groupId: String): Future[Done] = asJava.deleteGroup(groupId).future

  def describeBrokers(): Future[Seq[BrokerDescription]] = asJava.describeBrokers.futureOf(_.asScala.toList)
  def describeQuorum(): Future[QuorumInfo] = asJava.describeQuorum.future
  def drainBroker(brokerId: Int): Future[Done] = asJava.drainBroker(brokerId).future
  def activateBroker(brokerId: Int): Future[Done] = asJava.activateBroker(brokerId).future

  def listAcls(): Future[Seq[Acl]] = asJava.acls.list.futureOf(_.asScala.toList)
  def createAcls(acls: Seq[Acl]): Future[Done] = asJava.acls.create(acls.asJava).future
  def deleteAcls(acls: Seq[Acl]): Future[Done] = asJava.acls.delete(acls.asJava).future
}
