package io.tidemark.scaladsl

import io.tidemark.machines.internal.core.model.UnreadablePayloadException
import io.tidemark.machines.internal.{MachineTypeAccess, MachineTypeLogic}
import io.tidemark.machines.internal.codec.AkkaSerializerBindings
import io.tidemark.machines.internal.reflect.StateFingerprint
import org.junit.jupiter.api.Assertions._
import org.junit.jupiter.api.Test
import scala.collection.immutable._
import scala.concurrent.duration._

object MachineValuesTest {
  sealed abstract class Status(val rank: Int)
  case object Free extends Status(0)
  final case class Held(by: String, until: Option[Long]) extends Status(1)
  sealed trait Answer[+A]
  final case class Found[A](value: A) extends Answer[A]
  case object Missing extends Answer[Nothing]
  object Colour extends Enumeration { val Red, Green = Value }
  final case class Id(value: Long) extends AnyVal
  final case class Hall(
      seats: Map[(Int, Int), Status],
      bids: SortedMap[Long, BigDecimal],
      waiting: Set[String],
      rows: Seq[Seq[Short]],
      maybe: Option[Option[Id]],
      result: Either[String, Answer[Long]],
      loose: Map[String, Any],
      pause: FiniteDuration) {
    val size: Int = seats.size
    lazy val best: Long = bids.firstKey
  }
  final case class Counter(name: String) { var count = 0 }
  final case class Painted(colour: Colour.Value)
  case object GetSeats extends Query[Any, Map[Int, Status]]
  case object Ping extends Query[Any, Unit]
  case object Count extends Query[Any, Answer[Long]]

  sealed trait Verdict
  final case class Approved(id: Int) extends Verdict
  final case class Denied(id: Int) extends Verdict
  final case class Docket(last: Verdict, all: Map[String, Option[Verdict]])

  final case class Account(amount: Long, note: Option[String])
  final case class Wallet(cents: Long, points: Option[Long] = None)
}

class MachineValuesTest {
  import MachineValuesTest._

  private def logicOf(of: MachineType[Any, Any]): MachineTypeLogic[Any] =
    MachineTypeAccess.logicOf[Any](of.asJava, new AkkaSerializerBindings(getClass.getClassLoader))

  private def typeOf(empty: Any) = MachineType[Any, Any]("test", empty)

  private def restored[T](state: T): T = {
    val logic = logicOf(typeOf(state))
    logic.restore(logic.snapshot(state)).asInstanceOf[T]
  }

  @Test def nested_case_classes_with_equal_fields_but_different_types_have_different_fingerprints(): Unit = {
    val both = List[Verdict](Approved(1), Denied(1))
    val all = both.flatMap(last => both.map(it => Docket(last, Map("a" -> Some(it)))))

    assertEquals(4, all.map(StateFingerprint.of(_, 1L)).distinct.size)
  }

  @Test def a_scala_state_keeps_its_runtime_classes_and_orderings_in_a_snapshot_round_trip(): Unit = {
    val hall = Hall(
      Map((1, 2) -> Free, (2, 1) -> Held("ann", Some(5))),
      TreeMap(1L -> BigDecimal("0.10"), 100L -> BigDecimal(2))(Ordering.Long.reverse),
      ListSet("f", "e", "d", "c", "b", "a"),
      Vector(List(1), Queue(2), ArraySeq(3), Nil),
      Some(Some(Id(1))),
      Right(Found(7)),
      Map("n" -> 5L, "none" -> Some(None)),
      90.seconds)
    assertEquals(100L, hall.best)

    val back = restored(hall)

    assertEquals(hall, back)
    assertEquals(hall.toString, back.toString)
    assertEquals(List(100L, 50L, 1L), back.bids.updated(50L, BigDecimal(1)).keys.toList)
    assertEquals(classOf[java.lang.Long], back.loose("n").getClass)
  }

  @Test def scala_collections_of_up_to_nine_elements_keep_their_iteration_order_in_a_round_trip(): Unit =
    for (size <- 0 to 9) {
      val pairs = (size to 1 by -1).map(it => it -> it.toLong)
      for (state <- List(pairs, pairs.toMap, pairs.toSet, pairs.toMap.keySet, HashMap.from(pairs), VectorMap.from(pairs)))
        assertEquals(state.toList, restored(state).toList)
    }

  @Test def a_scala_value_that_a_round_trip_would_change_is_rejected(): Unit = {
    val counter = Counter("a")
    counter.count = 1
    val byLength = TreeSet("a")(Ordering.by[String, Int](_.length))

    for (state <- List(counter, Map(1 -> 1).withDefaultValue(0), byLength, Painted(Colour.Red)))
      assertThrows(classOf[IllegalArgumentException], () => { restored(state); () })
  }

  @Test def a_converter_applies_at_any_depth(): Unit = {
    val state = List(Some(Painted(Colour.Green)))
    val logic = logicOf(typeOf(state).withConverter(ValueConverter[Colour.Value, Int](_.id, Colour(_))))

    assertEquals(state, logic.restore(logic.snapshot(state)))
  }

  @Test def a_reply_keeps_its_type_arguments(): Unit = {
    val seats = Map[Int, Status](1 -> Free, 2 -> Held("ann", None))
    val logic = logicOf(
      typeOf(0).onQuery[GetSeats.type]((_, _) => seats).onQuery[Ping.type]((_, _) => ()).onQuery[Count.type]((_, _) => Missing))

    assertEquals(
      List[Any](seats, (), Missing),
      List[AnyRef](GetSeats, Ping, Count).map(it => logic.decodeReply(it, logic.query(0, logic.encodeCall(it)))))
  }

  @Test def a_schema_change_works_in_both_directions_and_a_default_argument_does_not_replace_add_field(): Unit = {
    val renamed = SchemaChange
      .toVersion(2)
      .renameClass[Wallet]("Account")
      .renameField[Wallet]("amount", "cents")
      .removeField[Wallet, Option[String]]("note", None)
    val one = logicOf(typeOf(Account(0, None)))
    val two = logicOf(typeOf(Wallet(0)).withSchemaChange(renamed.addField[Wallet]("points", None)))
    val stored = one.snapshot(Account(5, Some("a")))

    assertEquals(Wallet(5), two.restore(stored))
    assertEquals(Account(5, None), one.restore(two.snapshot(Wallet(5))))
    assertThrows(classOf[UnreadablePayloadException], () => { one.restore(two.snapshot(Wallet(5, Some(1)))); () })
    assertThrows(classOf[UnreadablePayloadException], () => { logicOf(typeOf(Wallet(0)).withSchemaChange(renamed)).restore(stored); () })
  }
}
