package io.tidemark.scaladsl

import akka.Done
import akka.actor.ClassicActorSystemProvider
import com.typesafe.config.Config
import io.tidemark.client.{ClusterDescription, TopicDescription}
import io.tidemark.scaladsl.internal.Conversions._
import java.util.UUID
import scala.concurrent.Future
import scala.jdk.CollectionConverters._

/** The node in an actor system. */
final class Tidemark private (val asJava: io.tidemark.cluster.Tidemark) {
  val client: TidemarkClient = TidemarkClient(asJava.client)

  def brokerId: Int = asJava.brokerId
  def isReady: Boolean = asJava.isReady
  def whenReady: Future[Done] = asJava.whenReady.future

  /** Completes with the reason when the node cannot continue. */
  def whenFailed: Future[io.tidemark.common.NodeFailure] = asJava.whenFailed.future

  /** Shuts the node down by terminating its actor system. */
  def stop(): Future[Done] = asJava.stop().future

  /** Joins the controller's Akka cluster. `restartNode` runs if this node is in another one. */
  def joinCluster(restartNode: () => Unit): Unit = asJava.joinCluster(() => restartNode())
}

object Tidemark {

  /** Starts the node at the first call. The system may be typed or classic. */
  def apply(system: ClassicActorSystemProvider): Tidemark = new Tidemark(io.tidemark.cluster.Tidemark.get(system))

  /** Throws an `IllegalArgumentException` that names a wrong setting. Call it before the actor system starts. */
  def checkSettings(config: Config): Unit = io.tidemark.cluster.Tidemark.checkSettings(config)
}

/** For producers, consumers and topics. */
final class TidemarkClient private (val asJava: io.tidemark.client.TidemarkClient) {
  def admin: TidemarkAdmin = new TidemarkAdmin(asJava.admin)

  /** Creates a topic unless it exists. Each node may call it at each start. */
  def ensureTopic(topic: NewTopic): Future[UUID] = asJava.ensureTopic(topic).future
  def describeTopic(topic: String): Future[TopicDescription] = asJava.describeTopic(topic).future
  def describeCluster(): Future[ClusterDescription] = asJava.describeCluster.future

  /** Stops the client's consumers and producers, and closes its connections. Fails for the client of a node. */
  def stop(): Future[Done] = asJava.stop().future
}

object TidemarkClient {

  /** Wraps a client of the Java API, such as the test kit's. */
  def apply(asJava: io.tidemark.client.TidemarkClient): TidemarkClient = new TidemarkClient(asJava)

  /** A client outside of the cluster. `bootstrap` has `host:port` of some client ports. */
  def connect(system: ClassicActorSystemProvider, bootstrap: Iterable[String]): TidemarkClient =
    apply(io.tidemark.client.TidemarkClient.connect(system, bootstrap.toList.asJava))
}
