package io.tidemark.scaladsl.internal

/** A class as its source declares it. The methods may throw if they do not find a type. */
private trait Declaration {
  def isSealed: Boolean

  /** The direct ones. An enum with cases without parameters is among them itself. */
  def subclasses: List[Class[_]]

  def typeOf(member: String): Declared

  /** The last type argument with which it extends an interface. */
  def argumentOf(generic: Class[_]): Declared
}

/** A type without aliases. */
private final case class Declared(name: String, arguments: List[Declared])
