package io.tidemark.controller;

import io.tidemark.controller.ControllerInput.Activated;
import io.tidemark.metadata.MetadataImage;
import io.tidemark.quorum.QuorumEffect.BecameLeader;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Decides when the quorum's leader is the active controller. States: not leading → leading → active
 * → not leading.
 *
 * <p>Invariant: it becomes active only after it has applied all records of earlier leaders.
 */
public final class ControllerActivation {
  private final int self;
  private BecameLeader led;
  private boolean active;

  public ControllerActivation(int self) {
    this.self = self;
  }

  public void becameLeader(BecameLeader leadership) {
    led = leadership;
  }

  /** The input for the controller, if it becomes active with this committed metadata. */
  public Optional<Activated> activate(MetadataImage committed) {
    if (led == null || active || committed.nextOffset() != led.firstOffset()) {
      return Optional.empty();
    }
    active = true;
    return Optional.of(new Activated(led.epoch(), committed, led.firstOffset()));
  }

  /** Returns whether the controller was active. */
  public boolean lostLeadership() {
    boolean wasActive = active;
    led = null;
    active = false;
    return wasActive;
  }

  public boolean isActive() {
    return active;
  }

  /**
   * The epoch in which records are appended. Empty after a leadership, whose records are dropped.
   */
  public OptionalInt epoch() {
    return led == null ? OptionalInt.empty() : OptionalInt.of(led.epoch());
  }

  /**
   * Whether to tell the broker of this leader. Until this node is active, it would reject the
   * broker's requests.
   */
  public boolean mayAnnounce(int leaderId) {
    return active || leaderId != self;
  }
}
