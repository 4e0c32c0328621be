package io.tidemark.kubernetes;

import java.time.Duration;

/** The system properties with which the guide's measurements vary the test. */
final class Options {
  /** How often {@link SlowStartTest} starts all pods and restarts one. */
  static final int SLOW_STARTS = Integer.getInteger("tidemark.pods.slow-starts", 1);

  /** The CPU limit of each pod in thousandths of a core, or 0 for none. It needs cgroup v1. */
  static final int MILLICORES = Integer.getInteger("tidemark.pods.millicores", 0);

  /** Starts the pods' JVMs as the image does, with both compilers and without a class archive. */
  static final boolean FULL_JVM = Boolean.getBoolean("tidemark.pods.full-jvm");

  /** How long the DNS server caches answers. CoreDNS gives its records 5 s by default. */
  static final Duration DNS_CACHE = Duration.ofSeconds(Long.getLong("tidemark.pods.dns-cache", 5));

  private Options() {}
}
