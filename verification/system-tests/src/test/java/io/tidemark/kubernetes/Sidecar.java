package io.tidemark.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidemark.jvm.ProjectTree;
import io.tidemark.processes.ShellScript;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.util.ArrayList;
import java.util.List;

/**
 * A service mesh's proxy, which carries all TCP connections between its pod and other pods. When it
 * restarts, those connections are closed, and new ones are refused for a moment, although the node
 * behind it keeps running. Probes and users bypass the proxy.
 */
final class Sidecar {
  private static final int PORT = 15001;

  /** The proxy marks its own connections, so that they are not redirected to it again. */
  private static final int MARK = 1;

  private static final String REDIRECT =
      """
      ip netns exec "$1" nft -f - <<END
      table ip mesh {
        chain inbound {
          type nat hook prerouting priority -100
          ip saddr $2 meta l4proto tcp redirect to $3
        }
        chain outbound {
          type nat hook output priority -100
          ip daddr $2 ip daddr != $1 meta mark != $4 meta l4proto tcp redirect to $3
        }
      }
      END
      """;

  /** The proxy is written in Python, because Java cannot ask for a connection's original target. */
  private static final String PROXY =
      "verification/system-tests/src/test/resources/io/tidemark/kubernetes/sidecar.py";

  private final String podAddress;
  private Process process;

  Sidecar(String podAddress) throws IOException {
    this.podAddress = podAddress;
    ShellScript.run(REDIRECT, podAddress, PodNetwork.POD_ADDRESSES, PORT, MARK);
    start();
  }

  /** Kills the proxy, and returns when a new one listens. */
  void restart() throws IOException {
    long killedAt = System.nanoTime();
    kill();
    start();
    Events.print(
        "The sidecar of %s has restarted in %.2f s", podAddress, Events.secondsSince(killedAt));
  }

  void kill() {
    process.destroyForcibly().onExit().join();
  }

  private void start() throws IOException {
    List<String> command = new ArrayList<>(PodNetwork.enter(podAddress));
    command.addAll(List.of("/usr/bin/python3", ProjectTree.path(PROXY).toString()));
    command.addAll(List.of(String.valueOf(PORT), String.valueOf(MARK)));
    process = new ProcessBuilder(command).redirectError(Redirect.INHERIT).start();
    assertThat(process.inputReader().readLine()).isEqualTo("listening");
  }
}
