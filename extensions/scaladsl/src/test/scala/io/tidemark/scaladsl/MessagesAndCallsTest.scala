package io.tidemark.scaladsl

import akka.Done
import akka.actor.typed.ActorSystem
import akka.stream.scaladsl.{Sink, Source}
import io.tidemark.testkit.{MachineTestKit, TidemarkTestKit}
import org.junit.jupiter.api.Assertions._
import org.junit.jupiter.api.{Tag, Test}
import scala.concurrent.duration._
import scala.concurrent.{Await, Future}
import scala.jdk.CollectionConverters._
import scala.util.Using

object MessagesAndCallsTest {
  final case class Give(to: String, card: String) extends Command[Long, Done]
  final case class Credit(cents: Long) extends Command[Long, Long]
  final case class Charge(to: String, card: String) extends ExternalCall[Option[Long]]
  case object Thank extends ExternalCall[Done]
  final case class Added(cents: Long)

  /** The receiver gets the charged amount, and the giver a hundredth of it. */
  val Wallet: MachineType[Added, Long] = MachineType[Added, Long]("wallet", 0)
    .onCommand[Give] { (_, it, effect) => effect.none.call(Charge(it.to, it.card)).thenReply(_ => Done) }
    .onResult[Charge] { (_, it, charged, effect) =>
      charged.fold(effect.none)(cents => effect.none.send(Wallet, it.to, Credit(cents)))
    }
    .onCommand[Credit] { (_, it, effect) => effect.persist(Added(it.cents)).thenReply(_ => it.cents / 100) }
    .onResult[Credit] { (_, _, bonus, effect) => effect.persist(Added(bonus)).call(Thank) }
    .onEvent[Added] { (sum, added) => sum + added.cents }
    .withList("rich")(_ >= 100)
    .withOperatorCommand[Credit]

  val Bank: ExternalCalls = ExternalCalls
    .on[Charge](it => Future.successful(Option.when(it.card == "good")(500L)))
    .on[Thank.type](_ => Future.successful(Done), RetryPolicy.defaults.withConcurrency(1))
}

class MessagesAndCallsTest {
  import MessagesAndCallsTest._

  private def await[T](future: Future[T]): T = Await.result(future, 1.minute)

  @Test def results_of_messages_and_external_calls_keep_their_scala_types(): Unit = {
    val kit = MachineTestKit.of(Wallet).withExternalCalls(Bank)

    assertEquals(Done, kit.ask(Wallet, "ann", Give("bob", "good")))
    kit.tell(Wallet, "eve", Give("bob", "stolen"))

    assertTrue(kit.settle())
    assertEquals(Map("ann" -> 5L, "bob" -> 500L), kit.states(Wallet).asScala.filter(_._2 > 0))
    assertEquals(Seq("bob"), kit.list(Wallet, "rich").asScala)
  }

  @Test def the_failure_handler_runs_after_the_last_attempt(): Unit = {
    val wallet = Wallet.onFailure[Charge]((_, _, failure, effect) => effect.persist(Added(-failure.attempts)))
    var numbers = Vector.empty[Long]
    val closedBank = ExternalCalls.on[Charge].withAttempt(
      { (_, attempt) =>
        numbers :+= attempt.number
        Future.failed[Option[Long]](new IllegalStateException("closed"))
      },
      RetryPolicy.defaults.withMaxAttempts(3).withTimeout(5.seconds))
    val kit = MachineTestKit.of(wallet).withExternalCalls(closedBank)

    kit.tell(wallet, "ann", Give("bob", "good"))
    kit.advance(1.minute)

    assertEquals(Vector(1L, 2L, 3L), numbers)
    assertEquals(-3L, kit.state(wallet, "ann"))
  }

  @Test def the_test_kit_simulates_machine_types_defined_with_the_scala_api(): Unit =
    MachineTestKit
      .of(Wallet)
      .withExternalCalls(Bank)
      .withSeeds(3)
      .withRule("each gift has its bonus", kit => kit.state(Wallet, "bob") == 100 * kit.state(Wallet, "ann"))
      .simulate((kit, _) => kit.tell(Wallet, "ann", Give("bob", "good")))

  @Tag("long")
  @Test def lists_and_replicated_maps_work_through_the_scala_api_on_a_real_node(): Unit = Using.resource(TidemarkTestKit.singleNode().start()) { kit =>
    implicit val system: ActorSystem[_] = kit.node(1)
    val wallets = Machines(system).init(Wallet, Bank)
    val names = ReplicatedMap[String](Machines(system), "names")

    await(wallets.refFor("ann").ask(Give("bob", "good")))
    Seq("ab", "b", "aa").foreach(key => await(names.put(key, key)))

    val rich = Source.tick(0.millis, 100.millis, ()).flatMapConcat(_ => wallets.list("rich"))
    assertEquals("bob", await(rich.runWith(Sink.head)))
    assertEquals(Seq("aa", "ab"), await(names.keys("a").runWith(Sink.seq)))
  }
}
