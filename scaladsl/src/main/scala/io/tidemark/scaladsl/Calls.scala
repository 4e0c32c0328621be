package io.tidemark.scaladsl

import io.tidemark.machine
import io.tidemark.scaladsl.internal.ScalaTypes
import java.util.concurrent.{CompletableFuture, CompletionStage}
import scala.concurrent.{ExecutionContext, Future}
import scala.language.implicitConversions
import scala.reflect.ClassTag

/**
 * The functions that run a type's calls to the outside, each at least once. Immutable.
 *
 * {{{
 * machines.init(Order, Calls.on[Charge](payments.charge).on[Annul](payments.annul, maxRunning = 8))
 * }}}
 */
final class Calls private (val asJava: machine.Calls.Chain) {

  /** Adds the function of a class, or of each case of a sealed trait. Its result must fit `Call[R]`. */
  def on[C]: Calls.On[C] = new Calls.On[C](asJava)
}

object Calls {
  val none: Calls = new Calls(machine.Calls.none())

  def on[C]: On[C] = none.on[C]

  /** Lets the test kit take them. */
  implicit def toJava(calls: Calls): machine.Calls = calls.asJava

  final class On[C] private[Calls] (before: machine.Calls.Chain) {
    def apply[A, R](function: C => Future[A], maxRunning: Int = machine.Calls.DEFAULT_MAX_RUNNING)(
        implicit tag: ClassTag[C],
        isCall: C <:< Call[R],
        resultFits: A <:< R): Calls = {
      val any: java.util.function.Function[Call[R], CompletionStage[R]] = { call =>
        // The standard converter would run each callback in the common pool.
        val stage = new CompletableFuture[R]
        function(call.asInstanceOf[C])
          .onComplete(_.fold(stage.completeExceptionally, it => stage.complete(resultFits(it))))(ExecutionContext.parasitic)
        stage
      }
      val cases = ScalaTypes.casesOf(tag.runtimeClass).map(_.asInstanceOf[Class[Call[R]]])
      new Calls(cases.foldLeft(before)(_.on[R, Call[R]](_, maxRunning, any)))
    }
  }
}
