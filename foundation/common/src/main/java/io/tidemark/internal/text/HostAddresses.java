package io.tidemark.internal.text;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.regex.Pattern;

/**
 * Handles the different ways to write an IPv6 address. Akka writes {@code [::1]}, an operator
 * {@code ::1}, and the JDK {@code 0:0:0:0:0:0:0:1}. No method here looks up a name.
 */
public final class HostAddresses {
  private static final Pattern HOST_AND_PORT =
      Pattern.compile("([^:@/]+|\\[[\\p{XDigit}:.]+]):[0-9]{1,5}");

  private HostAddresses() {}

  /** Returns whether the text is {@code host:port}, where an IPv6 address must be in brackets. */
  public static boolean isHostAndPort(String text) {
    return HOST_AND_PORT.matcher(text).matches();
  }

  /** Puts an IPv6 address into brackets, and returns any other host unchanged. */
  public static String withBrackets(String host) {
    return host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host;
  }

  /** Removes the brackets around an IPv6 address. */
  public static String withoutBrackets(String host) {
    return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
  }

  /** Returns the host in the form that the JDK reports for the peer of a connection. */
  public static String canonical(String host) {
    // Leave an address with a zone ID unchanged, because the JDK would look up that network
    // interface in the operating system.
    if (!host.contains(":") || host.contains("%")) {
      return host;
    }
    try {
      return InetAddress.getByName("[" + withoutBrackets(host) + "]").getHostAddress();
    } catch (UnknownHostException notAnAddress) {
      return host;
    }
  }
}
