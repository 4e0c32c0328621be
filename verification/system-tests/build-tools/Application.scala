package shop

import akka.actor.typed.{ActorRef, ActorSystem}
import akka.actor.typed.scaladsl.AskPattern.*
import akka.actor.typed.scaladsl.Behaviors
import akka.persistence.query.{NoOffset, PersistenceQuery}
import akka.persistence.query.scaladsl.{CurrentEventsByTagQuery, DurableStateStoreQuery}
import akka.persistence.state.DurableStateStoreRegistry
import akka.persistence.typed.PersistenceId
import akka.persistence.typed.scaladsl.{Effect, EventSourcedBehavior}
import akka.persistence.typed.state.scaladsl.{DurableStateBehavior, Effect as StateEffect}
import akka.stream.scaladsl.Sink
import akka.util.Timeout
import io.tidemark.cluster.Tidemark
import io.tidemark.entities.{JournalQueries, ReplicatedJournal}
import scala.concurrent.{Await, Future}
import scala.concurrent.duration.*
import scala.jdk.FutureConverters.*

/** Does the same as Application.java, in Scala 3 and with the Scala interfaces of the plugins. */
object Application:
  final case class Deposit(account: String, amount: Int) extends JsonSerializable:
    override def toString = s"Deposit[account=$account, amount=$amount]"

  private given timeout: Timeout = 2.minutes

  private val account = EventSourcedBehavior[ActorRef[Int], Deposit, Int](
    PersistenceId("Account", "anna"),
    emptyState = 0,
    commandHandler = (_, replyTo) => Effect.persist(Deposit("anna", 5)).thenReply(replyTo)(identity[Int]),
    eventHandler = (balance, deposit) => balance + deposit.amount
  ).withTagger(_ => Set("deposits"))

  private val latestDeposit = DurableStateBehavior[ActorRef[Int], Deposit](
    PersistenceId("LatestDeposit", "bob"),
    emptyState = Deposit("bob", 0),
    commandHandler = (_, replyTo) => StateEffect.persist(Deposit("bob", 7)).thenReply(replyTo)(_.amount)
  ).withTag("latest")

  def main(args: Array[String]): Unit =
    given system: ActorSystem[Nothing] = ActorSystem[Nothing](Behaviors.empty, "shop")
    try
      println("Version: " + system.settings.config.getString("akka.version"))
      await(Tidemark.get(system).whenReady().asScala)
      println("Balance: " + await(system.systemActorOf(account, "account").ask[Int](identity)))
      println("Durable state: " + await(system.systemActorOf(latestDeposit, "latest").ask[Int](identity)))

      val events = PersistenceQuery(system).readJournalFor[CurrentEventsByTagQuery](JournalQueries.IDENTIFIER)
      println("Query: " + await(events.currentEventsByTag("deposits", NoOffset).runWith(Sink.head)).event)

      val states = DurableStateStoreRegistry(system)
        .durableStateStoreFor[DurableStateStoreQuery[Deposit]](ReplicatedJournal.STATE_STORE)
      println("Changed: " + await(states.currentChanges("latest", NoOffset).runWith(Sink.head)).persistenceId)
    finally system.terminate()

  private def await[T](result: Future[T]): T = Await.result(result, timeout.duration)
