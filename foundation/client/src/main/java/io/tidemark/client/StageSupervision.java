package io.tidemark.client;

import akka.stream.ActorAttributes;
import akka.stream.Attributes;
import akka.stream.Supervision;

/**
 * Consults the supervision strategy that an application has given a producer or consumer stream.
 */
final class StageSupervision {
  /** Overrides the application's strategy in stages that would otherwise commit past lost work. */
  static final Attributes NEVER_RESUME =
      ActorAttributes.withSupervisionStrategy(Supervision.getStoppingDecider());

  private StageSupervision() {}

  /** Returns whether the stream drops the failed element and continues, instead of failing. */
  static boolean resumes(Attributes attributes, Throwable failure) {
    return attributes
        .getAttribute(ActorAttributes.SupervisionStrategy.class)
        .map(strategy -> !strategy.decider().apply(failure).equals(Supervision.stop()))
        .orElse(false);
  }
}
