package io.tidemark.machine;

import akka.annotation.DoNotInherit;

/** A timer whose command has failed. See {@code ParkedWork}. */
@DoNotInherit
public interface ParkedWorkItem {
  String machineId();

  String key();

  String command();

  long attempts();

  String reason();
}
