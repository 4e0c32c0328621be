package io.tidemark.scaladsl.internal

import java.nio.charset.StandardCharsets.UTF_8
import scala.collection.mutable.ArrayBuffer

/**
 * The syntax trees in a file `.tasty`, which Scala 3 writes beside each outermost class. Its
 * `TastyFormat` has the grammar. Scala's own reader would bring the whole compiler along.
 */
private final class Tasty(bytes: Array[Byte]) {
  import Tasty._

  private final class Cursor(var at: Int) {
    def byte(): Int = { at += 1; bytes(at - 1) & 0xff }

    /** Seven bits in each byte. The last byte has its highest bit set. */
    def number(before: Int = 0): Int = {
      val digit = byte()
      if (digit < 128) number(before << 7 | digit) else before << 7 | digit - 128
    }

    /** Reads a length, and returns where that many bytes end. */
    def end(): Int = number() + at
  }

  private val names = ArrayBuffer.empty[String]

  private val (first, last) = {
    val in = new Cursor(MagicBytes)
    val version = List.fill(3)(in.number()).head
    require(version == MajorVersion, s"Tidemark cannot read version $version of TASTy; use an earlier release of Scala")
    in.at = in.end() + UuidBytes
    val endOfNames = in.end()
    while (in.at < endOfNames) names += readName(in)
    while (names(in.number()) != "ASTs") in.at = in.end()
    val end = in.end()
    (in.at, end)
  }

  private def readName(in: Cursor): String = {
    val (kind, end) = (in.byte(), in.end())
    val name = kind match {
      case Utf8        => new String(bytes, in.at, end - in.at, UTF_8)
      case Qualified   => names(in.number()) + "." + names(in.number())
      case ObjectClass => names(in.number()) + "$"
      case _           => ""
    }
    in.at = end
    name
  }

  def roots: List[Tree] = between(first, last)

  private def between(from: Int, to: Int): List[Tree] =
    List.unfold(from)(at => Option.when(at < to)(new Tree(at)).map(it => (it.original, it.end)))

  /** The range of its tag says whether a length, a number and other trees follow. */
  final class Tree(val address: Int) {
    private val in = new Cursor(address)
    val tag: Int = in.byte()
    private val stated = if (tag >= 128) in.end() else 0
    private val number = if (tag >= 60 && tag < 90 || tag >= 110 && tag < 128 || Named(tag)) in.number() else 0
    private[Tasty] val end: Int = if (tag >= 128) stated else if (tag >= 90) new Tree(in.at).end else in.at

    def name: String = names(number)
    def target: Tree = new Tree(first + number)
    def parts: List[Tree] = between(in.at, end)
    def all(wanted: Int): List[Tree] = parts.filter(_.tag == wanted)

    /** The trees around a definition, the nearest one first. */
    def owners: List[Tree] =
      List.unfold(roots)(_.find(it => it.address < address && address < it.end).map(it => (it, it.parts))).reverse

    private[Tasty] def original: Tree = if (tag == SharedTerm || tag == SharedType) target.original else this
  }
}

private object Tasty {
  private final val MagicBytes = 4
  private final val UuidBytes = 16
  private final val MajorVersion = 28

  private final val Utf8 = 1
  private final val Qualified = 2
  private final val ObjectClass = 23

  final val Sealed = 11
  final val SharedTerm = 60
  final val SharedType = 61
  final val TypeRefDirect = 63
  final val TermRefPackage = 64
  final val TypeRefPackage = 65
  final val This = 90
  final val New = 95
  final val Ident = 110
  final val IdentTpt = 111
  final val Select = 112
  final val SelectTpt = 113
  final val TermRefSymbol = 114
  final val TermRef = 115
  final val TypeRefSymbol = 116
  final val TypeRef = 117
  final val Package = 128
  final val ValDef = 129
  final val DefDef = 130
  final val TypeDef = 131
  final val TypeParam = 133
  final val Param = 134
  final val Apply = 136
  final val TypeApply = 137
  final val Block = 140
  final val AnnotatedType = 153
  final val AnnotatedTpt = 154
  final val Template = 156
  final val AppliedType = 161
  final val AppliedTpt = 162
  final val TypeBoundsTpt = 164
  final val LambdaTpt = 171
  final val Annotation = 173
  final val TermRefIn = 174
  final val TypeRefIn = 175
  final val SelectIn = 176

  private val Named = Set(ValDef, DefDef, TypeDef, TypeParam, Param, TermRefIn, TypeRefIn, SelectIn)
}
