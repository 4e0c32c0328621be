package io.tidemark.cluster.internal.node;

import io.tidemark.internal.metadata.RegisteredBroker;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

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
   * @param selfAddress the address of the stopping node
   * @param controllerAddress the address of the active controller; null when it is not known
   * @param deadBrokerIds the brokers whose processes have exited
   * @param leavingUids the UIDs of the members that are leaving the Akka cluster. A new process may
   *     already have registered with such a member's address
   */
  static boolean isQuorumLost(
      String selfAddress,
      List<String> voterAddresses,
      @Nullable String controllerAddress,
      Collection<RegisteredBroker> brokers,
      Set<Integer> deadBrokerIds,
      Set<Long> leavingUids) {
    List<String> stoppedVoters =
        brokers.stream()
            .filter(it -> !it.address().equals(selfAddress))
            .filter(
                it ->
                    deadBrokerIds.contains(it.id())
                        || leavingUids.contains(it.uid())
                        || it.shuttingDown())
            .map(RegisteredBroker::address)
            .filter(voterAddresses::contains)
            .toList();
    boolean hasOtherController =
        controllerAddress != null
            && !controllerAddress.equals(selfAddress)
            && !stoppedVoters.contains(controllerAddress);
    return 2 * stoppedVoters.size() >= voterAddresses.size() && !hasOtherController;
  }
}
