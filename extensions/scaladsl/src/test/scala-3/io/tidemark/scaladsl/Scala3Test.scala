package io.tidemark.scaladsl

import io.tidemark.machines.internal.codec.schema.StructuralEquality
import io.tidemark.machines.internal.MachineTypeAccess
import io.tidemark.machines.internal.codec.AkkaSerializerBindings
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

  private def logicOf(of: MachineType[Step, Till]) = MachineTypeAccess.logicOf[Till](of.asJava, AkkaSerializerBindings(getClass.getClassLoader))

  @Test def a_snapshot_stores_enum_cases_by_name_and_opaque_types_as_their_underlying_values(): Unit =
    val stored = logicOf(tills).snapshot(till)

    assertEquals(till, logicOf(tills).restore(stored))
    assertEquals(
      """{"steps":[{"Step":"Closed"},{"Paid":{"cents":[5]}}],"coins":[[{"Size":"Large"},{"Coin":"Dime"}]],"ids":{"1":2}}""",
      UTF_8.decode(stored.bytes.duplicate).toString)

  @Test def the_reply_type_of_a_command_is_resolved_through_an_intermediate_trait(): Unit =
    val reply = io.tidemark.machines.internal.codec.schema.TypeIntrospection.replyTypeOf(classOf[Take], classOf[Command[?, ?]])

    assertEquals("scala.Option<java.lang.Long>", reply.toCanonical)

  @Test def different_parameterless_enum_cases_are_not_structurally_equal(): Unit = assertFalse(StructuralEquality.same(Step.Opened, Step.Closed))

  @Test def an_enum_case_can_be_renamed_by_a_schema_change(): Unit =
    val renamed = logicOf(tills.withSchemaChange(SchemaChange.toVersion(2).renameField[Step]("Shut", "Closed")))
    val stored = renamed.snapshot(till)

    assertEquals(till, renamed.restore(stored))
    assertTrue(UTF_8.decode(stored.bytes.duplicate).toString.contains("Shut"))

  @Test def enum_cases_can_be_used_as_events(): Unit =
    val steps = Vector(Step.Opened, Step.Closed, Step.Paid(Some(7)))

    MachineTestKit.simulate[Till](tills.asJava, random => Take(steps(random.nextInt(3))), (old, now) => now.steps.endsWith(old.steps), 2)

  @Test def enums_and_type_aliases_survive_a_round_trip_through_the_json_record_serializer(): Unit =
    val plain = till.copy(steps = Nil)
    val json = Serializer.json[Till].serialize("t", plain)

    assertEquals("""{"steps":[],"coins":{"Large":"Dime"},"ids":{"1":2}}""", UTF_8.decode(json.duplicate).toString)
    assertEquals(plain, Deserializer.json[Till].deserialize("t", json))

  @Test def the_json_record_serializer_rejects_an_enum_with_a_parameterized_case(): Unit =
    val error = assertThrows(classOf[Exception], () => Serializer.json[Till].serialize("t", till))

    assertTrue(error.toString.contains("a case has parameters"), error.toString)
