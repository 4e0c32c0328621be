package io.tidemark.filesystems;

import akka.actor.typed.ActorSystem;
import io.tidemark.testkit.TidemarkTestKit;
import java.util.concurrent.CompletionStage;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/** Stores increasing numbers in one partition, state machine or entity, and reads them back. */
interface NumberWriter {
  /** Returns a unique name, such as "entity 1". */
  String name();

  /** Returns a function that stores the next number, and yields it once it is acknowledged. */
  Supplier<CompletionStage<Long>> connect(ActorSystem<Void> node);

  /** Reads what is stored, and returns a test of whether the write of a number has survived. */
  LongPredicate readBack(TidemarkTestKit cluster);
}
