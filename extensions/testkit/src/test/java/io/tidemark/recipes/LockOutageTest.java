package io.tidemark.recipes;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.tidemark.machines.Machines;
import io.tidemark.testkit.TidemarkTestKit;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("long")
class LockOutageTest {
  private static final Duration DAY = Duration.ofDays(1);

  /** The outage must outlast the time-out of the outside caller. */
  @RegisterExtension
  static final TidemarkTestKit NODE =
      TidemarkTestKit.singleNode()
          .withSettings("tidemark.client.api-timeout = 2 s")
          .withSettings(id -> "tidemark.client.api-timeout = 60 s")
          .onStart((id, system) -> Locks.get(system));

  @Test
  void a_release_that_fails_in_an_outage_frees_the_lock_afterwards() throws Exception {
    Locks locks = Locks.of(NODE.system(), Machines.connect(NODE.system(), NODE.addresses()));
    FencedLock lock = locks.acquire("report", DAY);
    lock.granted().toCompletableFuture().get(60, SECONDS);
    NODE.kill(1);

    assertThrows(
        ExecutionException.class, () -> lock.release().toCompletableFuture().get(60, SECONDS));
    NODE.restart(1);

    locks.acquire("report", DAY).granted().toCompletableFuture().get(60, SECONDS);
  }
}
