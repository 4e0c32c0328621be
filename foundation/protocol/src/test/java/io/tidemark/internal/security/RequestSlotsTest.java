package io.tidemark.internal.security;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RequestSlotsTest {
  @Test
  void waiting_addresses_take_turns_and_a_cancelled_request_gets_no_slot() {
    RequestSlots<String> slots = new RequestSlots<>(1);
    assertTrue(slots.acquireOrWait("flood", "first"));
    for (String request : List.of("second", "cancelled", "third")) {
      assertFalse(slots.acquireOrWait("flood", request));
    }
    assertFalse(slots.acquireOrWait("gone", "cancelled too"));
    assertFalse(slots.acquireOrWait("kubelet", "probe"));

    slots.cancel("flood", "cancelled");
    slots.cancel("gone", "cancelled too");

    for (String request : List.of("second", "probe", "third")) {
      assertEquals(Optional.of(request), slots.release());
    }
    assertEquals(Optional.empty(), slots.release());
    assertTrue(slots.acquireOrWait("flood", "fourth"));
    assertFalse(slots.acquireOrWait("flood", "fifth"));
  }
}
