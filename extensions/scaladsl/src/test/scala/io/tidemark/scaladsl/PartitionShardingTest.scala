package io.tidemark.scaladsl

import akka.actor.typed.scaladsl.Behaviors
import akka.actor.typed.{ActorRef, Behavior}
import akka.cluster.sharding.typed.scaladsl.{ClusterSharding, Entity, EntityTypeKey}
import akka.util.Timeout
import io.tidemark.testkit.TidemarkTestKit
import org.junit.jupiter.api.Assertions.{assertEquals, assertTrue}
import org.junit.jupiter.api.{Tag, Test}
import scala.concurrent.duration._
import scala.concurrent.{Await, Promise}
import scala.util.Using

class PartitionShardingTest {
  private val resolver =
    "akka.cluster.downing-provider-class = akka.cluster.sbr.SplitBrainResolverProvider"
  private implicit val timeout: Timeout = Timeout(1.minute)

  /** Replies with its name and with the ID of its shard. */
  private def named(name: String): Behavior[ActorRef[String]] =
    Behaviors.receive[ActorRef[String]] { (context, replyTo) =>
      replyTo ! s"$name in ${context.self.path.parent.name}"
      Behaviors.same
    }

  @Tag("long")
  @Test def actors_of_partitions_start_by_themselves_and_entities_run_in_their_keys_shards(): Unit =
    Using.resource(TidemarkTestKit.singleNode().withSettings(resolver).start()) { nodes =>
      nodes.createTopic("orders", 2)
      val system = nodes.node(1)
      val totals = EntityTypeKey[ActorRef[String]]("totals")
      val customers = EntityTypeKey[ActorRef[String]]("customers")
      val accounts = EntityTypeKey[ActorRef[String]]("accounts")
      val started = Promise[Unit]()
      val settings = ConsumerSettings(Tidemark(system).client, Deserializer.string, Deserializer.string)
      val orders = PartitionSharding(system, "orders", partitions = 2)

      orders.initPerPartition(totals) { partition =>
        ActorConsumer.load(settings, partition) { _ =>
          ActorConsumer.consume(settings, partition, StartPosition.Beginning) { event =>
            if (event.isInstanceOf[PartitionEvent.CaughtUp[_, _]]) started.trySuccess(())
            system.ignoreRef[String]
          }(named(partition.toString))
        }
      }
      orders.initByKey(Entity(customers)(entity => named(entity.entityId)))
      JournalSharding.init(system, Entity(accounts)(entity => named(entity.entityId)))

      Await.result(started.future, 1.minute)
      val ofPartition = orders.entityRefFor(totals, 1).ask[String](replyTo => replyTo)
      val ofKey = ClusterSharding(system).entityRefFor(customers, "anna").ask[String](replyTo => replyTo)
      assertEquals("orders-1 in 1", Await.result(ofPartition, 1.minute))
      assertEquals(s"anna in ${orders.partitionOf("anna")}-of-2", Await.result(ofKey, 1.minute))
      val ofJournal = ClusterSharding(system).entityRefFor(accounts, "ben").ask[String](replyTo => replyTo)
      assertTrue(Await.result(ofJournal, 1.minute).matches("ben in \\d+-of-16-by-slice"))
    }
}
