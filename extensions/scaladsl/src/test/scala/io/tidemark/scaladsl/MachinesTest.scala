package io.tidemark.scaladsl

import akka.Done
import akka.actor.typed.ActorSystem
import akka.stream.scaladsl.Sink
import io.tidemark.testkit.{MachineTestKit, TidemarkTestKit}
import org.junit.jupiter.api.Assertions._
import org.junit.jupiter.api.{Tag, Test}
import scala.concurrent.duration._
import scala.concurrent.{Await, Future}
import scala.jdk.CollectionConverters._
import scala.util.Using

object MachinesTest {
  final case class Credit(cents: Long) extends Command[Long, Option[Long]]
  final case class CreditLater(cents: Long) extends Command[Long, Done]
  final case class Added(cents: Long)

  val Wallet: MachineType[Added, Long] = MachineType[Added, Long]("wallet", 0)
    .onCommand[Credit] { (_, credit, effects) => effects.persist(Added(credit.cents)).thenReply(sum => Option(sum)) }
    .onCommand[CreditLater] { (_, credit, effects) =>
      effects.none.startTimer("credit", Credit(credit.cents), 1.hour).thenReply(_ => Done)
    }
    .onEvent[Added] { (sum, added) => sum + added.cents }
    .withList("rich")(_ >= 100)
}

class MachinesTest {
  import MachinesTest._

  private def await[T](future: Future[T]): T = Await.result(future, 1.minute)

  @Test def replies_and_timers_keep_their_scala_types_in_the_test_kit(): Unit = {
    val kit = MachineTestKit.of(Wallet)

    assertEquals(Some(5L), kit.ask(Wallet, "ann", Credit(5)))
    assertEquals(Done, kit.ask(Wallet, "bob", CreditLater(500)))
    kit.advance(1.hour)

    assertEquals(Map("ann" -> 5L, "bob" -> 500L), kit.states(Wallet).asScala)
    assertEquals(Seq("bob"), kit.list(Wallet, "rich").asScala)
  }

  @Test def the_test_kit_simulates_machine_types_defined_with_the_scala_api(): Unit =
    MachineTestKit
      .of(Wallet)
      .withSeeds(3)
      .withRule("the timer fires once", kit => kit.state(Wallet, "bob") == 500)
      .simulate((kit, _) => kit.tell(Wallet, "bob", CreditLater(500)))

  @Tag("long")
  @Test def lists_and_replicated_maps_work_through_the_scala_api_on_a_real_node(): Unit = Using.resource(TidemarkTestKit.singleNode().start()) { kit =>
    implicit val system: ActorSystem[_] = kit.node(1)
    val wallets = Machines(system).init(Wallet)
    val names = ReplicatedMap[String](Machines(system), "names")

    await(wallets.refFor("bob").ask(Credit(500)))
    Seq("ab", "b", "aa").foreach(key => await(names.put(key, key)))

    assertEquals(Seq("bob"), await(wallets.list("rich").runWith(Sink.seq)))
    assertEquals(Seq("aa", "ab"), await(names.keys("a").runWith(Sink.seq)))
  }
}
