package io.tidemark.scaladsl

import akka.annotation.ApiMayChange
import io.tidemark.machines
import io.tidemark.scaladsl.internal.ScalaTypes
import java.util.concurrent.{CompletableFuture, CompletionStage}
import scala.concurrent.{ExecutionContext, Future}
import scala.language.implicitConversions
import scala.reflect.ClassTag

/**
 * The functions that run a state machine type's external calls (side effects), each at least once.
 * This class is immutable. See `io.tidemark.machines.ExternalCalls` for the full contract.
 *
 * {{{
 * machines.init(Order, ExternalCalls.on[Charge](payments.charge).on[Annul](payments.annul, RetryPolicy.defaults.withConcurrency(8)))
 * }}}
 */
@ApiMayChange
final class ExternalCalls private (val asJava: machines.ExternalCalls.Chain) {

  /**
   * Adds the function that runs external calls of class `C`, or of every case if `C` is a sealed
   * trait. The function's result must conform to the `R` of the call's `ExternalCall[R]`.
   */
  def on[C]: ExternalCalls.On[C] = new ExternalCalls.On[C](asJava)
}

@ApiMayChange
object ExternalCalls {

  /** The empty set of functions, for a state machine type that makes no external calls. */
  val none: ExternalCalls = new ExternalCalls(machines.ExternalCalls.none())

  /** Starts a set of functions with the function for external calls of class `C`. */
  def on[C]: On[C] = none.on[C]

  /** Converts implicitly to the Java class, so that you can pass the functions to the test kit. */
  implicit def toJava(calls: ExternalCalls): machines.ExternalCalls = calls.asJava

  /**
   * The intermediate result of `on[C]`. Apply it to the function, and optionally to a retry
   * policy. A `Future` cannot be cancelled, so its work continues after a timeout.
   */
  final class On[C] private[ExternalCalls] (before: machines.ExternalCalls.Chain) {
    def apply[A, R](function: C => Future[A], policy: RetryPolicy = RetryPolicy.defaults)(
        implicit tag: ClassTag[C],
        isCall: C <:< ExternalCall[R],
        resultFits: A <:< R): ExternalCalls =
      withAttempt[A, R]((call, _) => function(call), policy)(tag, isCall, resultFits)

    /** Accepts a function that also needs the call's ID or the attempt's number. */
    def withAttempt[A, R](function: (C, CallAttempt) => Future[A], policy: RetryPolicy = RetryPolicy.defaults)(
        implicit tag: ClassTag[C],
        isCall: C <:< ExternalCall[R],
        resultFits: A <:< R): ExternalCalls = {
      val any: java.util.function.BiFunction[ExternalCall[R], CallAttempt, CompletionStage[R]] = { (call, attempt) =>
        // The standard converter would run each callback in the common pool.
        val stage = new CompletableFuture[R]
        function(call.asInstanceOf[C], attempt)
          .onComplete(_.fold(stage.completeExceptionally, it => stage.complete(resultFits(it))))(ExecutionContext.parasitic)
        stage
      }
      val cases = ScalaTypes.casesOf(tag.runtimeClass).map(_.asInstanceOf[Class[ExternalCall[R]]])
      new ExternalCalls(cases.foldLeft(before)(_.on[R, ExternalCall[R]](_, policy, any)))
    }
  }
}
