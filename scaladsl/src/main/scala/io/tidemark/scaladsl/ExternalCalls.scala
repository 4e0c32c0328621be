package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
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
 * machines.init(Order, ExternalCalls.on[Charge](payments.charge).on[Annul](payments.annul, maxRunning = 8))
 * }}}
 */
@ApiMayChange
final class ExternalCalls private (val asJava: machine.ExternalCalls.Chain) {

  /** Adds the function of a class, or of each case of a sealed trait. Its result must fit `ExternalCall[R]`. */
  def on[C]: ExternalCalls.On[C] = new ExternalCalls.On[C](asJava)
}

@ApiMayChange
object ExternalCalls {
  val none: ExternalCalls = new ExternalCalls(machine.ExternalCalls.none())

  def on[C]: On[C] = none.on[C]

  /** Lets the test kit take them. */
  implicit def toJava(calls: ExternalCalls): machine.ExternalCalls = calls.asJava

  final class On[C] private[ExternalCalls] (before: machine.ExternalCalls.Chain) {
    def apply[A, R](function: C => Future[A], maxRunning: Int = machine.ExternalCalls.DEFAULT_MAX_RUNNING)(
        implicit tag: ClassTag[C],
        isCall: C <:< ExternalCall[R],
        resultFits: A <:< R): ExternalCalls = {
      val any: java.util.function.Function[ExternalCall[R], CompletionStage[R]] = { call =>
        // The standard converter would run each callback in the common pool.
        val stage = new CompletableFuture[R]
        function(call.asInstanceOf[C])
          .onComplete(_.fold(stage.completeExceptionally, it => stage.complete(resultFits(it))))(ExecutionContext.parasitic)
        stage
      }
      val cases = ScalaTypes.casesOf(tag.runtimeClass).map(_.asInstanceOf[Class[ExternalCall[R]]])
      new ExternalCalls(cases.foldLeft(before)(_.on[R, ExternalCall[R]](_, maxRunning, any)))
    }
  }
}
