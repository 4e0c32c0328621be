package io.tidemark.scaladsl.internal

import akka.Done
import akka.actor.ClassicActorSystemProvider
import akka.actor.typed.ActorSystem
import akka.actor.typed.scaladsl.adapter._
import java.util.concurrent.{CompletionException, CompletionStage}
import scala.concurrent.{ExecutionContext, Future, Promise}
import scala.reflect.ClassTag

/** From the types of the Java API to Scala's. */
private[tidemark] object Conversions {
  implicit final class StageOps[T](private val stage: CompletionStage[T]) extends AnyVal {

    /** Fails with the cause itself, so that `recover` can match it. */
    def future: Future[T] = {
      val promise = Promise[T]()
      stage.whenComplete { (value: T, failure: Throwable) =>
        failure match {
          case null                                                     => promise.success(value)
          case wrapper: CompletionException if wrapper.getCause != null => promise.failure(wrapper.getCause)
          case _                                                        => promise.failure(failure)
        }
        ()
      }
      promise.future
    }

    def futureOf[U](convert: T => U): Future[U] = future.map(convert)(ExecutionContext.parasitic)

    def done: Future[Done] = futureOf(_ => Done)
  }

  def typed(system: ClassicActorSystemProvider): ActorSystem[_] = system.classicSystem.toTyped

  /** The class for JSON. It would lack the arguments of a generic type. */
  def plainClass[T](implicit tag: ClassTag[T]): Class[T] = {
    require(
      tag.runtimeClass.getTypeParameters.isEmpty && tag != ClassTag.Nothing,
      s"JSON cannot restore $tag; name a case class or a sealed trait without type parameters")
    tag.runtimeClass.asInstanceOf[Class[T]]
  }
}
