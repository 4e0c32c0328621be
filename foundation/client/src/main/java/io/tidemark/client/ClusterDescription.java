package io.tidemark.client;

import akka.annotation.DoNotInherit;
import java.util.List;
import java.util.Map;

/**
 * A snapshot of the cluster's brokers. It comes from one broker's metadata, which can lag behind
 * the controller's.
 */
@DoNotInherit
public interface ClusterDescription {
  /** Returns the {@code host:port} of every registered broker in the cluster, by broker ID. */
  Map<Integer, String> brokers();

  /** Returns the IDs of the brokers that the controller regards as available. */
  List<Integer> unfenced();

  /** Returns the broker ID of the active controller, or -1 if it is unknown. */
  int controllerId();
}
