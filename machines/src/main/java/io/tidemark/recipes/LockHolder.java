package io.tidemark.recipes;

import akka.annotation.DoNotInherit;

/** The holder of a lock. */
@DoNotInherit
public interface LockHolder {
  String address();

  long token();
}
