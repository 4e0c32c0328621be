package io.tidemark.scaladsl

import java.nio.charset.StandardCharsets.UTF_8
import java.time.Instant
import org.junit.jupiter.api.Assertions.{assertEquals, assertSame, assertThrows, assertTrue}
import org.junit.jupiter.api.Test
import scala.reflect.ClassTag

object ScalaJsonTest {
  sealed trait Status
  case object Free extends Status
  sealed trait Taken extends Status
  final case class Held(by: String, until: Option[Long]) extends Taken
  case object Sold extends Taken

  type Row = Vector[Short]
  final case class Box[T](content: T, more: List[T])
  final case class Hall(
      seats: Map[Int, Status],
      last: Option[Status],
      rows: List[Row],
      prices: Map[Long, Set[Double]],
      box: Box[Long],
      pair: (Long, String),
      total: BigDecimal,
      opened: Instant)

  final case class Order(cups: Int, note: Option[String] = None, size: String = "large")
  final case class Loose(values: Map[String, Any])
  final case class Patterned(pattern: scala.util.matching.Regex)
}

class ScalaJsonTest {
  import ScalaJsonTest._

  private def write[T: ClassTag](value: T): String = UTF_8.decode(Serializer.json[T].serialize("t", value)).toString

  private def read[T: ClassTag](json: String): T = Deserializer.json[T].deserialize("t", UTF_8.encode(json))

  private def assertFails(expected: String)(action: => Any): Unit = {
    val error = assertThrows(classOf[Exception], () => { action; () }).toString
    assertTrue(error.contains(expected), error)
  }

  @Test def numbers_in_collections_and_cases_of_sealed_traits_keep_their_types_in_a_round_trip(): Unit = {
    val hall = Hall(
      Map(1 -> Free, 2 -> Held("ann", Some(5)), 3 -> Sold),
      Some(Sold),
      List(Vector(1, 2)),
      Map(7L -> Set(2.0)),
      Box(1, List(2)),
      (3, "x"),
      BigDecimal("0.10"),
      Instant.EPOCH)

    val back = read[Hall](write(hall))

    assertEquals(hall, back)
    assertSame(Sold, back.seats(3))
    // Equal numbers of different types are equal in Scala, but not when they are unboxed.
    assertEquals(
      15L,
      back.prices.keys.head + back.rows.head.head + back.box.content + back.box.more.head + back.pair._1 + 1)
    assertEquals(5L, back.seats(2).asInstanceOf[Held].until.get)
  }

  @Test def a_case_of_a_sealed_trait_is_written_with_its_simple_name_as_the_type_tag(): Unit = {
    assertEquals("""{"@type":"Sold"}""", write[Status](Sold))
    assertEquals("""{"@type":"Held","by":"ann","until":null}""", write[Status](Held("ann", None)))
    assertEquals(Held("ann", None), read[Held]("""{"by":"ann"}"""))
  }

  @Test def a_missing_field_gets_its_default(): Unit =
    assertEquals(Order(2), read[Order]("""{"cups":2}"""))

  @Test def an_added_field_is_ignored_but_a_renamed_field_is_rejected(): Unit = {
    assertEquals(Order(2), read[Order]("""{"cups":2,"note":null,"size":"large","newer":true}"""))
    assertFails("[size] of Order")(read[Order]("""{"cups":2,"note":null,"cupSize":"small"}"""))
  }

  @Test def a_type_that_json_cannot_restore_is_rejected(): Unit = {
    assertFails("Loose.values")(read[Loose]("""{"values":{}}"""))
    assertFails("cannot restore")(read[List[Long]]("[1]"))
    assertFails("has no JSON form")(write(Patterned("a".r)))
  }
}
