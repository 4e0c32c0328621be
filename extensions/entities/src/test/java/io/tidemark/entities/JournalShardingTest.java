package io.tidemark.entities;

import static io.tidemark.entities.SharedNode.result;
import static io.tidemark.entities.SharedNode.system;
import static org.junit.jupiter.api.Assertions.assertEquals;

import akka.actor.typed.ActorRef;
import akka.actor.typed.javadsl.Behaviors;
import akka.cluster.sharding.typed.javadsl.ClusterSharding;
import akka.cluster.sharding.typed.javadsl.Entity;
import akka.cluster.sharding.typed.javadsl.EntityTypeKey;
import akka.persistence.Persistence;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@Tag("long")
@ExtendWith(SharedNode.class)
class JournalShardingTest {
  private record GetShard(ActorRef<String> replyTo) {}

  /** Each of the journal's 16 partitions stores 64 consecutive slices. */
  @Test
  void an_entity_runs_in_the_shard_of_the_partition_that_stores_its_slice() {
    EntityTypeKey<GetShard> type = EntityTypeKey.create(GetShard.class, "Placed");
    JournalSharding.init(
        system,
        Entity.of(
            type,
            entity ->
                Behaviors.receive(
                    (context, request) -> {
                      request.replyTo().tell(context.getSelf().path().parent().name());
                      return Behaviors.same();
                    })));

    for (String id : List.of("anna", "ben", "carla", "dan", "with|separator")) {
      int slice = Persistence.get(system).sliceForPersistenceId("Placed|" + id);
      var entity = ClusterSharding.get(system).entityRefFor(type, id);

      assertEquals(
          slice / 64 + "-of-16-by-slice", result(entity.ask(GetShard::new, Duration.ofMinutes(1))));
    }
  }
}
