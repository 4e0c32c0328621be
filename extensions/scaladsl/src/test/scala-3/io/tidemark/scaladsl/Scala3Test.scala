package io.tidemark.scaladsl

import io.tidemark.machine.internal.codec.schema.StructuralEquality
import io.tidemark.machine.internal.{MachineTypeAccess, CodecContext}
import io.tidemark.testkit.MachineTestKit
import java.nio.charset.StandardCharsets.UTF_8
import org.junit.jupiter.api.Assertions.*
import org.junit.jupiter.api.Test

enum Size:
  case Small, Large

enum Coin(val cents: Int):
  case Dime extends Coin(10)
  case Quarter extends Coin(25)
  override def toString = s"$cents cents"

enum Step:
  case Opened, Closed
  case Paid(cents: Option[Long])

object Ids:
  opaque type Id = Long
  def apply(number: Long): Id = number

type ByNumber[A] = Map[Int, A]

sealed trait Request[R] extends Command[Till, R]
final case class Take(step: Step) extends Request[Option[Long]]

final case class Till(steps: List[Step], coins: Map[Size, Coin], ids: ByNumber[Ids.Id])

/** The syntax that Scala 2 lacks. `.ci/check-release` runs it for the table of versions. */
class Scala3Test:
  private val till = Till(List(Step.Closed, Step.Paid(Some(5))), Map(Size.Large -> Coin.Dime), Map(1 -> Ids(2)))

  private val tills = MachineType[Step, Till]("till", till)
    .onCommand[Take]((_, take, effect) => effect.persist(take.step).thenReply(_ => Option(1L)))
    .onEvent[Step]((till, step) => till.copy(steps = step :: till.steps))

  private def logicOf(of: MachineType[Step, Till]) = MachineTypeAccess.logicOf[Till](of.asJava, CodecContext(getClass.getClassLoader))

  @Test def a_state_is_stored_with_the_names_of_its_constants_and_plain_numbers(): Unit =
    val stored = logicOf(tills).snapshot(till)

    assertEquals(till, logicOf(tills).restore(stored))
    assertEquals(
      """{"steps":[{"Step":"Closed"},{"Paid":{"cents":[5]}}],"coins":[[{"Size":"Large"},{"Coin":"Dime"}]],"ids":{"1":2}}""",
      UTF_8.decode(stored.bytes.duplicate).toString)

  @Test def a_reply_has_the_type_that_a_trait_passes_on(): Unit =
    val reply = io.tidemark.machine.internal.codec.schema.TypeIntrospection.replyOf(classOf[Take], classOf[Command[?, ?]])

    assertEquals("scala.Option<java.lang.Long>", reply.toCanonical)

  @Test def two_constants_are_different_values(): Unit = assertFalse(StructuralEquality.same(Step.Opened, Step.Closed))

  @Test def a_constant_can_be_renamed(): Unit =
    val renamed = logicOf(tills.withSchemaChange(SchemaChange.toVersion(2).renameField[Step]("Shut", "Closed")))
    val stored = renamed.snapshot(till)

    assertEquals(till, renamed.restore(stored))
    assertTrue(UTF_8.decode(stored.bytes.duplicate).toString.contains("Shut"))

  @Test def the_cases_of_an_enum_are_events(): Unit =
    val steps = Vector(Step.Opened, Step.Closed, Step.Paid(Some(7)))

    MachineTestKit.simulate[Till](tills.asJava, random => Take(steps(random.nextInt(3))), (old, now) => now.steps.endsWith(old.steps), 2)

  @Test def enums_and_aliases_come_back_from_the_json_of_a_record(): Unit =
    val plain = till.copy(steps = Nil)
    val json = Serializer.json[Till].serialize("t", plain)

    assertEquals("""{"steps":[],"coins":{"Large":"Dime"},"ids":{"1":2}}""", UTF_8.decode(json.duplicate).toString)
    assertEquals(plain, Deserializer.json[Till].deserialize("t", json))

  @Test def a_record_that_jackson_could_not_read_again_is_refused(): Unit =
    val error = assertThrows(classOf[Exception], () => Serializer.json[Till].serialize("t", till))

    assertTrue(error.toString.contains("a case has parameters"), error.toString)
