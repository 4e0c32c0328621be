package io.tidemark.scaladsl.internal

import io.tidemark.scaladsl.internal.Tasty._
import scala.reflect.NameTransformer
import scala.util.Using

/** Reads a class of Scala 3, which has no reflection, from its [[Tasty]]. All names are those of the JVM. */
private final class Scala3Declaration(of: Class[_]) extends Declaration {
  private type Tree = Tasty#Tree

  /** The values of type parameters, by their addresses. */
  private type Bindings = Map[Int, Declared]

  private val loader = of.getClassLoader
  private val own = definitionOf(of.getName)

  override def isSealed: Boolean = own.get.all(Sealed).nonEmpty

  override lazy val subclasses: List[Class[_]] =
    own.get
      .all(Annotation)
      .filter(it => nameOf(it.parts.head) == "scala.annotation.internal.Child")
      .map(it => declared(it.parts(1), Map.empty).arguments.head.name)
      .map(name => if (isClass(name)) Class.forName(name, false, loader) else of)

  override def typeOf(member: String): Declared = {
    val found = own.get.parts.head.parts.find(it => Set(Param, ValDef, DefDef)(it.tag) && encoded(it) == member)
    declared(found.get.parts.head, Map.empty)
  }

  override def argumentOf(generic: Class[_]): Declared = {
    val names = Set(generic.getName, "io.tidemark.scaladsl.package$" + generic.getSimpleName)
    ancestorsOf(Declared(of.getName, Nil)).find(it => names(it.name)).get.arguments.last
  }

  private def ancestorsOf(child: Declared): List[Declared] =
    for {
      template <- definitionOf(child.name).toList.flatMap(_.all(Template))
      // The parents stand between the parameters and the constructor.
      tree <- template.parts.takeWhile(_.tag != DefDef)
      parent = declared(tree, bind(template, child.arguments))
      ancestor <- parent :: ancestorsOf(parent)
    } yield ancestor

  private def bind(generic: Tree, arguments: List[Declared]): Bindings =
    generic.all(TypeParam).map(_.address).zip(arguments).toMap

  /** The type that a tree names, or whose constructor it calls. */
  private def declared(tree: Tree, bound: Bindings, arguments: List[Declared] = Nil): Declared = tree.tag match {
    case AppliedType | AppliedTpt | TypeApply => declared(tree.parts.head, bound, tree.parts.tail.map(declared(_, bound)))
    case IdentTpt | AnnotatedType | AnnotatedTpt | Apply | Block | SelectIn | New => declared(tree.parts.head, bound, arguments)
    case Select if tree.parts.head.tag == New                                     => declared(tree.parts.head, bound, arguments)
    case TypeBoundsTpt => declared(tree.parts.last, bound, arguments)
    case LambdaTpt     => declared(tree.parts.last, bound ++ bind(tree, arguments))
    case TypeRefDirect | TypeRefSymbol if tree.target.tag == TypeParam => bound.getOrElse(tree.target.address, Declared("", Nil))
    case _ =>
      val name = nameOf(tree)
      val alias = definitionOf(name).map(_.parts.head).filter(_.tag != Template)
      alias.fold(Declared(name, arguments))(declared(_, Map.empty, arguments))
  }

  /** A package's name ends with a dot, and an object's with a dollar sign. Other trees have an empty name. */
  private def nameOf(tree: Tree): String = tree.tag match {
    case TermRefPackage | TypeRefPackage  => if (Set("<empty>", "<root>", "_root_")(tree.name)) "" else tree.name + "."
    case Package | This | Ident           => nameOf(tree.parts.head)
    case TermRefSymbol | TypeRefSymbol    => nameOf(tree.target)
    case TypeRef | TypeRefIn | SelectTpt  => inside(nameOf(tree.parts.head), tree)
    case TypeDef                          => inside(ownerOf(tree), tree)
    case ValDef                           => inside(ownerOf(tree), tree) + "$"
    case TermRef | TermRefIn | Select =>
      val name = inside(nameOf(tree.parts.head), tree)
      name + (if (isClass(name + "$")) "$" else ".")
    case _ => ""
  }

  private def ownerOf(definition: Tree): String = nameOf(definition.owners.find(_.tag != Template).get)

  private def inside(owner: String, member: Tree): String =
    owner + (if (owner.isEmpty || ".$".contains(owner.last)) "" else "$") + encoded(member)

  private def encoded(tree: Tree): String = NameTransformer.encode(tree.name)

  private def isClass(name: String): Boolean = loader.getResource(name.replace('.', '/') + ".class") != null

  /** A class or an alias of the application, unless it is inside a method. */
  private def definitionOf(name: String): Option[Tree] = {
    def search(owner: String)(tree: Tree): List[Tree] = tree.tag match {
      case Package                                         => tree.parts.flatMap(search(nameOf(tree)))
      case Template                                        => tree.parts.flatMap(search(owner))
      case TypeDef if name == inside(owner, tree)          => List(tree)
      case TypeDef if name.startsWith(inside(owner, tree)) => search(inside(owner, tree))(tree.parts.head)
      case _                                               => Nil
    }
    for {
      outermost <- Scala3Declaration.Outermost.findPrefixOf(name) if !name.startsWith("scala.")
      file <- Option(loader.getResourceAsStream(outermost.replace('.', '/') + ".tasty"))
      found <- new Tasty(Using.resource(file)(_.readAllBytes())).roots.flatMap(search("")).headOption
    } yield found
  }
}

private object Scala3Declaration {

  /** Aliases outside of any class are in an object with the file's name and "$package". */
  private val Outermost = """[^$]+(\$package)?""".r

  def find(of: Class[_]): Option[Declaration] = Some(new Scala3Declaration(of)).filter(_.own.isDefined)
}
