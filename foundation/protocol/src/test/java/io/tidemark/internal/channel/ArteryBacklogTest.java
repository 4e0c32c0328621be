package io.tidemark.internal.channel;

import static org.assertj.core.api.Assertions.assertThat;

import akka.actor.Address;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ArteryBacklogTest {
  private static final Address SILENT = new Address("akka", "shop", "a", 1);
  private static final Address OTHER = new Address("akka", "shop", "b", 1);

  @Test
  void a_silent_peer_gets_at_most_64_mib_until_it_is_heard_again() {
    ArteryBacklog backlog = new ArteryBacklog();

    assertThat(IntStream.range(0, 300).filter(i -> backlog.tryAdd(SILENT, 1 << 20))).hasSize(64);
    assertThat(backlog.tryAdd(OTHER, 1 << 20)).isTrue();

    backlog.recordContact(SILENT);
    assertThat(backlog.tryAdd(SILENT, 1 << 20)).isTrue();
  }
}
