package io.tidemark.cluster.internal.node;

import org.jspecify.annotations.Nullable;
import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * Detects that so many voters of the controller quorum have stopped that no controller can be
 * elected to move a stopping node's partition leaderships to other nodes. When a whole cluster
 * shuts down, this saves the last nodes from waiting for that handover ({@link ControlledShutdown})
 * until it times out.
 */
final class LastVoterCheck {
  private LastVoterCheck() {}

  /**
   * Returns whether too few voters are left to elect a controller, or soon will be.
   *
   * @param self the address of the stopping node
   * @param controller the address of the active controller; null when it is not known
   * @param dead the brokers whose processes have exited, or that are leaving the Akka cluster
   */
  static boolean isLast(
      String self,
      List<String> voters,
      @Nullable String controller,
      Collection<RegisteredBroker> brokers,
      Set<Integer> dead) {
    List<String> gone =
        brokers.stream()
            .filter(it -> !it.address().equals(self))
            .filter(it -> dead.contains(it.id()) || it.shuttingDown())
            .map(RegisteredBroker::address)
            .filter(voters::contains)
            .toList();
    boolean isLed = controller != null && !controller.equals(self) && !gone.contains(controller);
    return 2 * gone.size() >= voters.size() && !isLed;
  }
}
