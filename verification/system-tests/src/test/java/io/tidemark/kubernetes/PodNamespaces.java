package io.tidemark.kubernetes;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidemark.jvm.Mounts;
import io.tidemark.processes.NamespacedJvm;
import java.time.Duration;
import java.util.List;

/**
 * Runs the tests of a class in a private network, which has no route to the host or beyond. The
 * tests also get their own process IDs, so the kernel kills all pods when the tests' JVM exits.
 */
final class PodNamespaces extends NamespacedJvm {
  /** The command "ip netns" writes to /run. With systemd, /etc/resolv.conf links into it. */
  private static final String HIDE_RUN_DIRECTORY =
      """
      resolver=$(readlink -m /etc/resolv.conf)
      mount -t tmpfs tidemark-test /run
      case $resolver in /run/*) mkdir -p "${resolver%/*}" && touch "$resolver" ;; esac
      """;

  PodNamespaces() {
    super(
        List.of("--net", "--pid", "--fork", "--kill-child", "--mount-proc"),
        HIDE_RUN_DIRECTORY,
        Duration.ofMinutes(40));
  }

  @Override
  protected void assumePrivilege() {
    assumeTrue(
        Mounts.canUseNetworkNamespaces(),
        "This test creates network namespaces, which needs Linux and root. CI runs it. To run it"
            + " here, allow sudo without a password, and set TIDEMARK_TEST_SUDO=true.");
  }
}
