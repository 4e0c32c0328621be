package io.tidemark.internal.coordinator.actor;

import static io.tidemark.interleavings.Races.race;
import static io.tidemark.interleavings.Races.require;

import io.tidemark.internal.memory.MemoryBudget;
import io.tidemark.internal.memory.MemoryCategory;
import io.tidemark.internal.protocol.CommandTimeouts;
import io.tidemark.internal.protocol.LengthPrefixedList;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.replica.SessionRequest;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/** The scenarios for {@link StandbyInbox} that {@code InterleavingsTest} explores. */
public final class StandbyInboxRaces {
  private static final long UNUSED = 0;
  private static final SessionRequest REQUEST =
      new SessionRequest.RunCommands(
          new PartitionId(new UUID(0, 1), 0),
          UNUSED,
          UNUSED,
          UNUSED,
          UNUSED,
          CommandTimeouts.UNLIMITED,
          LengthPrefixedList.EMPTY);

  private final StandbyInbox inbox =
      new StandbyInbox(MemoryBudget.unlimited().open(MemoryCategory.WRITES, "orders"));
  private final AtomicInteger responses = new AtomicInteger();

  public static List<Runnable> scenarios() {
    return List.of(
        () -> new StandbyInboxRaces().a_request_that_races_with_close_gets_one_response());
  }

  private void a_request_that_races_with_close_gets_one_response() {
    race(() -> inbox.add(REQUEST, response -> responses.incrementAndGet()), inbox::close);

    require(responses.get() == 1, "the request is rejected once");
  }
}
