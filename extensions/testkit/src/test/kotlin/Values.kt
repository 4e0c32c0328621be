// KotlinValuesTest compiles and runs this program.
import com.google.common.collect.*
import com.google.protobuf.StringValue
import io.tidemark.machines.*
import io.tidemark.testkit.MachineTestKit
import org.eclipse.collections.impl.list.mutable.FastList
import org.eclipse.collections.impl.map.mutable.UnifiedMap
import org.eclipse.collections.impl.set.mutable.UnifiedSet
import org.joda.money.Money

/** Each value is sent as a command, persisted as an event, kept as the state, and returned. */
interface Echo : Command<Any, Any>

sealed interface Status {
  companion object Unknown : Status
}
object Blocked : Status
private object Hidden : Status
data object Open : Status
data class Limited(val cents: Long) : Status {
  companion object : Status
}
sealed class Level(val rank: Int) : Status {
  object Low : Level(1)
  data class High(val reason: String) : Level(2)
}
data class Cards(val all: List<Status>) : Echo
object Reset : Echo

@JvmInline value class Sku(val text: String)
data class Inline(val sku: Sku, val boxed: List<Sku>, val count: UInt?, val pair: Pair<String, Unit>) : Echo
data class Defaults(val name: String = "", val note: String? = null) : Echo
data class Line(val price: Long, val count: Long) : Echo {
  val total = price * count
  val label by lazy { "$count at $price" }
}
class Captured(seed: Int = 0) : Echo {
  val doubled by lazy { 2 * seed }
}

data class Catalog(val names: List<String>, val tags: Set<String>, val prices: Map<String, Long>) : Echo
data class Teams(val members: Multimap<String, String>) : Echo
data class Counts(val words: HashMultiset<String>) : Echo
data class Fast(val names: FastList<String>) : Echo
data class Invoice(val amounts: List<Money>) : Echo
data class Message(val body: StringValue) : Echo
data class History(val steps: io.vavr.collection.List<Status>) : Echo
data class Search(val pattern: Regex) : Echo

fun typeOf(value: Echo, vararg converters: ValueConverter<*, *>): MachineType<Any, Any> =
  converters.fold(MachineType.of<Any, Any>("echo", emptyList<String>())) { type, it -> type.withConverter(it) }
    .onCommand(value.javaClass) { _, command, effects -> effects.persist(command).thenReply<Any> { it } }
    .onEvent(value.javaClass) { _, event -> event }

fun comesBack(value: Echo, vararg converters: ValueConverter<*, *>) {
  val type = typeOf(value, *converters)
  val copy = MachineTestKit.of(type).ask(type, "a", value)
  check(copy == value && "$copy" == "$value") { "$value came back as $copy" }

  // Starting a type takes a snapshot of its empty state, and compares it with the original.
  val withState = converters.fold(MachineType.of<Any, Any>("state", value)) { it, next -> it.withConverter(next) }
  MachineTestKit.of(withState).settle()
}

fun isRejectedAtStart(value: Echo) {
  val failure = runCatching { MachineTestKit.of(typeOf(value)).settle() }.exceptionOrNull()
  check("withConverter" in "$failure") { "$value should be rejected, but the outcome is $failure" }
}

fun needsConverter(value: Echo, converter: ValueConverter<*, *>) {
  isRejectedAtStart(value)
  comesBack(value, converter)
}

fun main() {
  comesBack(Cards(listOf(Blocked, Hidden, Open, Limited(1), Limited, Status.Unknown, Level.Low, Level.High("a"))))
  comesBack(Reset)
  comesBack(Inline(Sku("a"), listOf(Sku("b")), 3u, "a" to Unit))
  comesBack(Defaults("a"))
  comesBack(Line(2, 3).also { it.label })
  isRejectedAtStart(Captured(1))
  isRejectedAtStart(Search(Regex("a")))

  comesBack(Catalog(emptyList(), emptySet(), emptyMap()))
  comesBack(Catalog(listOf("b", "a"), setOf("b", "a"), mapOf("b" to 1L, "a" to 2L)))
  comesBack(Catalog(buildList { add("a") }, buildSet { add("b"); add("a") }, buildMap { put("b", 1L); put("a", 2L) }))
  comesBack(Catalog(ArrayDeque(listOf("b", "a")), sortedSetOf(reverseOrder(), "a", "b"), sortedMapOf("a" to 1L)))
  comesBack(Catalog(ImmutableList.of("b", "a"), ImmutableSortedSet.of("b", "a"), ImmutableMap.of("b", 1L, "a", 2L)))
  comesBack(Catalog(FastList.newListWith("b", "a"), UnifiedSet.newSetWith("b", "a"), UnifiedMap.newWithKeysValues("a", 1L)))

  isRejectedAtStart(Teams(ArrayListMultimap.create()))
  isRejectedAtStart(Counts(HashMultiset.create()))
  isRejectedAtStart(Fast(FastList()))
  needsConverter(
    Invoice(listOf(Money.parse("EUR 1.50"))),
    ValueConverter.of(Money::class.java, String::class.java, { "$it" }, { Money.parse(it) }))
  needsConverter(
    Message(StringValue.of("a")),
    ValueConverter.of(StringValue::class.java, ByteArray::class.java, { it.toByteArray() }, { StringValue.parseFrom(it) }))
  needsConverter(
    History(io.vavr.collection.List.of(Blocked, Limited(1))),
    ValueConverter.of(
      io.vavr.collection.List::class.java, List::class.java, { it.asJava() }, { io.vavr.collection.List.ofAll(it) }))
}
