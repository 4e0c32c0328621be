package io.tidemark.scaladsl

import akka.Done
import akka.actor.ClassicActorSystemProvider
import com.typesafe.config.Config
import io.tidemark.client.{ClusterDescription, TopicDescription}
import io.tidemark.scaladsl.internal.Conversions._
import java.util.UUID
import scala.concurrent.Future
import scala.jdk.CollectionConverters._
import scala.jdk.OptionConverters._

/**
 * The Tidemark node that runs in an actor system. See `io.tidemark.cluster.Tidemark` for the full
 * contract.
 */
final class Tidemark private (val asJava: io.tidemark.cluster.Tidemark) {

  /** The node's own client, which stops together with the node. */
  val client: TidemarkClient = TidemarkClient(asJava.client)

  /** Returns the ID of this node in the cluster. */
  def brokerId: Int = asJava.brokerId

  /**
   * Returns whether the node has caught up, so that a rolling deployment may stop the next one. This
   * is the answer of the health check `/ready`.
   */
  def isReady: Boolean = asJava.isReady

  /** Returns why `isReady` is false, or `None` if the node is ready. */
  def reasonNotReady: Option[String] = asJava.reasonNotReady.toScala

  /** Completes when the node can serve requests, which can be long before `isReady` is true. */
  def whenReady: Future[Done] = asJava.whenReady.future

  /** Tells the node that the application has finished starting. The health check `/ready` fails until then. */
  def markApplicationStarted(): Unit = asJava.markApplicationStarted()

  /** Completes with the reason when the node cannot continue. */
  def whenFailed: Future[io.tidemark.common.NodeFailure] = asJava.whenFailed.future

  /** Shuts the node down by terminating its actor system. */
  def stop(): Future[Done] = asJava.stop().future

  /**
   * Joins the Akka cluster of the active controller. `restartNode` is called if this node belongs
   * to a different Akka cluster.
   */
  def joinCluster(restartNode: () => Unit): Unit = asJava.joinCluster(() => restartNode())
}

object Tidemark {

  /** Returns the node of a typed or classic actor system. The first call starts the node. */
  def apply(system: ClassicActorSystemProvider): Tidemark = new Tidemark(io.tidemark.cluster.Tidemark.get(system))

  /**
   * Validates the configuration, and throws an `IllegalArgumentException` that names an invalid
   * setting. Call this method before you start the actor system.
   */
  def checkSettings(config: Config): Unit = io.tidemark.cluster.Tidemark.checkSettings(config)
}

/**
 * Connects producers, consumers and administrative operations to a cluster. See
 * `io.tidemark.client.TidemarkClient` for the full contract.
 */
final class TidemarkClient private (val asJava: io.tidemark.client.TidemarkClient) {

  /** Returns the administrative operations. */
  def admin: TidemarkAdmin = new TidemarkAdmin(asJava.admin)

  /**
   * Creates a topic unless it exists, and returns its ID. Every node can safely call this method
   * each time it starts.
   */
  def ensureTopic(topic: NewTopic): Future[UUID] = asJava.ensureTopic(topic).future

  /** Describes a topic and its partitions. */
  def describeTopic(topic: String): Future[TopicDescription] = asJava.describeTopic(topic).future

  /** Describes the cluster's brokers and names the active controller. */
  def describeCluster(): Future[ClusterDescription] = asJava.describeCluster.future

  /** Stops the client's consumers and producers, and closes its connections. Fails for the client of a node. */
  def stop(): Future[Done] = asJava.stop().future
}

object TidemarkClient {

  /** Wraps a client of the Java API, such as the test kit's. */
  def apply(asJava: io.tidemark.client.TidemarkClient): TidemarkClient = new TidemarkClient(asJava)

  /**
   * Creates a client outside the cluster. `bootstrap` lists the client ports of some nodes as
   * `host:port`.
   */
  def connect(system: ClassicActorSystemProvider, bootstrap: Iterable[String]): TidemarkClient =
    apply(io.tidemark.client.TidemarkClient.connect(system, bootstrap.toList.asJava))
}
