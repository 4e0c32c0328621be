package io.tidemark.testkit;

import akka.annotation.ApiMayChange;
import akka.annotation.DoNotInherit;
import java.util.Map;

/** What {@code bin/tidemark status} shows. */
@DoNotInherit
@ApiMayChange
public interface ClusterStatus {
  boolean healthy();

  String summary();

  Map<String, String> problems();
}
