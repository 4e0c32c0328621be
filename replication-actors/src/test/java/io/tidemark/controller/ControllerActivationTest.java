package io.tidemark.controller;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.tidemark.controller.ControllerInput.Activated;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.protocol.MetadataRecord.LeaderStarted;
import io.tidemark.quorum.QuorumEffect.BecameLeader;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class ControllerActivationTest {
  private static final MetadataImage APPLIED =
      MetadataImage.EMPTY.apply(0, new LeaderStarted(1, 3));

  private final ControllerActivation activation = new ControllerActivation(1);

  @Test
  void a_leader_becomes_active_once_after_it_has_applied_all_earlier_records() {
    assertEquals(Optional.empty(), activation.activate(APPLIED));
    activation.becameLeader(new BecameLeader(3, 1));

    assertEquals(Optional.empty(), activation.activate(MetadataImage.EMPTY));
    assertEquals(Optional.of(new Activated(3, APPLIED, 1)), activation.activate(APPLIED));
    assertEquals(Optional.empty(), activation.activate(APPLIED));
    assertTrue(activation.isActive());
    assertEquals(OptionalInt.of(3), activation.epoch());
  }

  @Test
  void a_deposed_leader_neither_appends_nor_becomes_active() {
    activation.becameLeader(new BecameLeader(3, 1));
    activation.activate(APPLIED);

    assertTrue(activation.lostLeadership());

    assertEquals(OptionalInt.empty(), activation.epoch());
    assertEquals(Optional.empty(), activation.activate(APPLIED));
    assertFalse(activation.lostLeadership());
  }

  @Test
  void a_node_announces_itself_only_when_it_is_active() {
    activation.becameLeader(new BecameLeader(3, 1));
    assertFalse(activation.mayAnnounce(1));
    assertTrue(activation.mayAnnounce(2));

    activation.activate(APPLIED);

    assertTrue(activation.mayAnnounce(1));
  }
}
