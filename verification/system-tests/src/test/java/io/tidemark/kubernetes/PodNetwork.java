package io.tidemark.kubernetes;

import io.tidemark.processes.ShellScript;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Gives each pod a network namespace with an IP address that no pod has had before, and routes
 * between the pods. Packets to an address that is no longer in use are dropped silently. That is
 * the difference from loopback, where a connection to a stopped process is refused at once.
 */
final class PodNetwork {
  /** The address of the test itself, which is the pods' router and DNS server. */
  static final String GATEWAY = "10.96.0.1";

  static final String POD_ADDRESSES = "10.244.0.0/16";

  /** The resolver's settings are those that the kubelet writes. */
  private static final String CREATE =
      """
      ip link set lo up
      ip address add "$2/32" dev lo
      ip route add blackhole "$3"
      echo 1 >/proc/sys/net/ipv4/ip_forward

      cat >"$1/resolv.conf" <<END
      search $4.svc.cluster.local svc.cluster.local cluster.local
      nameserver $2
      options ndots:5
      END
      echo 'hosts: files dns' >"$1/nsswitch.conf"
      mount --bind "$1/resolv.conf" /etc/resolv.conf
      mount --bind "$1/nsswitch.conf" /etc/nsswitch.conf
      """;

  /** A pod's namespace and its link to the router are both named after the pod's address. */
  private static final String CONNECT =
      """
      ip netns add "$1"
      ip link add name "$1" up type veth peer name eth0 netns "$1"
      ip address add "$2/32" dev "$1"
      ip -netns "$1" -batch - <<END
      link set lo up
      link set eth0 up
      address add $1/32 dev eth0
      route add default via $2 dev eth0 onlink
      END
      ip route add "$1" dev "$1"
      """;

  private final AtomicInteger usedAddresses = new AtomicInteger();

  PodNetwork(Path directory) throws IOException {
    ShellScript.run(CREATE, directory, GATEWAY, POD_ADDRESSES, Manifests.NAMESPACE);
  }

  /** Creates the network namespace of a new pod, and returns the pod's address. */
  String connect() throws IOException {
    int number = usedAddresses.getAndIncrement();
    String address = "10.244.%s.%s".formatted(number / 250, 1 + number % 250);
    ShellScript.run(CONNECT, address, GATEWAY);
    return address;
  }

  /** Removes a pod's link, so that its peers receive nothing more, not even a TCP reset. */
  void disconnect(String address) throws IOException {
    ShellScript.run("ip link delete dev \"$1\"; ip netns delete \"$1\"", address);
  }

  /** Returns what must precede a command to run it in a pod's network. */
  static List<String> enter(String address) {
    return List.of("nsenter", "--net=/run/netns/" + address);
  }
}
