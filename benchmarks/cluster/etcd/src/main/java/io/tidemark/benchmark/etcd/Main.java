package io.tidemark.benchmark.etcd;

import io.tidemark.benchmark.ContestantMain;

/** Measures etcd. */
public final class Main {
  private Main() {}

  public static void main(String[] args) {
    ContestantMain.run("etcd", EtcdPeer::start, args);
  }
}
