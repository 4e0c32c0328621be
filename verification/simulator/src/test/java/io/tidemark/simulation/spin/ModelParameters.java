package io.tidemark.simulation.spin;

import java.util.List;

/** The bounds of one search or random walk. Without bounds, a model has infinitely many states. */
interface ModelParameters {
  /** Returns the options that set the parameters at the top of the model's file. */
  List<String> spinOptions();

  /** Returns whether the search takes longer than the C compiler needs to optimize it. */
  boolean isLongSearch();
}
