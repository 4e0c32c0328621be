package io.tidemark.recipes;

import akka.annotation.ApiMayChange;
import akka.annotation.DoNotInherit;

/**
 * Describes who holds a lock. Two instances are equal if they have the same address and token. Do
 * not implement this interface, because later releases may add methods.
 */
@DoNotInherit
@ApiMayChange
public interface LockHolder {
  /** Returns the address of the holder's actor system. */
  String address();

  /** Returns the holder's fencing token, which is positive. */
  long token();
}
