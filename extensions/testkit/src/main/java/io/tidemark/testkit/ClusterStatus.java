package io.tidemark.testkit;

import akka.annotation.ApiMayChange;
import akka.annotation.DoNotInherit;
import java.util.Map;

/**
 * The health of a test cluster as one node sees it, which is what {@code bin/tidemark status}
 * shows. Do not implement this interface, because later releases may add methods.
 */
@DoNotInherit
@ApiMayChange
public interface ClusterStatus {
  /**
   * Returns true if the cluster can tolerate the failure of any one node, and no problem needs
   * attention.
   */
  boolean healthy();

  /** Returns a human-readable summary, whose wording may change between releases. */
  String summary();

  /**
   * Returns an immutable map from each current kind of problem, such as {@code NODE_DOWN}, to its
   * description. The map is empty if there are no problems.
   */
  Map<String, String> problems();
}
