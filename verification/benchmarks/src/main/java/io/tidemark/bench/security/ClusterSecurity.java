package io.tidemark.bench.security;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.tidemark.common.Acl;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import javax.net.ssl.SSLContext;

/**
 * Generates throwaway secrets or TLS certificates for a benchmark or test cluster, together with
 * the settings that its nodes and clients need. In both of these modes, ACLs are enforced, and
 * there are two users: a superuser and a guest without permissions.
 */
public final class ClusterSecurity {
  /** A client that may do everything. */
  public static final String ADMIN = "admin";

  /** A client that may connect, and has no ACL at first. */
  public static final String GUEST = "guest";

  /** The name of the nodes' own keys. */
  public static final String NODE = "node";

  /** The IP address of nodes that have no host names. */
  public static final String LOOPBACK = "127.0.0.1";

  private static final String PATH = "tidemark.security.";

  /** How nodes and clients authenticate. */
  public enum Mode {
    NONE,
    SECRET,
    TLS
  }

  private final Mode mode;
  private final Path dir;
  private final Map<String, String> secrets = new HashMap<>();

  /**
   * @param dir for the certificates
   */
  public ClusterSecurity(Mode mode, Path dir) throws IOException, GeneralSecurityException {
    this(mode, dir, LOOPBACK);
  }

  /**
   * @param nodeHosts the IP address or DNS name in the nodes' certificate, which may be a wildcard
   */
  public ClusterSecurity(Mode mode, Path dir, String nodeHosts)
      throws IOException, GeneralSecurityException {
    this.mode = mode;
    this.dir = dir;
    List.of(NODE, ADMIN, GUEST).forEach(name -> secrets.put(name, UUID.randomUUID().toString()));
    if (mode == Mode.TLS) {
      CertificateAuthority authority = new CertificateAuthority();
      for (String client : List.of(ADMIN, GUEST)) {
        authority.issue(dir.resolve(client), "CN=" + client, "127.0.0.2");
      }
      authority.issue(dir.resolve(NODE), "CN=" + NODE, nodeHosts);
    }
  }

  public Mode mode() {
    return mode;
  }

  /** The name of a client in ACLs. */
  public String principalOf(String client) {
    return Acl.USER + (mode == Mode.TLS ? "CN=" : "") + client;
  }

  /** Returns a node's settings. List elements have indexed keys, as in system properties. */
  public Map<String, String> ofNode() {
    Map<String, String> settings =
        new HashMap<>(
            switch (mode) {
              case NONE -> Map.of();
              case SECRET ->
                  Map.of(
                      PATH + "secret",
                      secrets.get(NODE),
                      PATH + "users.0",
                      loginOf(ADMIN),
                      PATH + "users.1",
                      loginOf(GUEST));
              case TLS -> CertificateAuthority.settingsFor(dir.resolve(NODE));
            });
    settings.put(PATH + "authorization", mode == Mode.NONE ? "off" : "on");
    settings.put(PATH + "super-users.0", principalOf(ADMIN));
    return settings;
  }

  /** The same as options of a JVM. With TLS, a proxy takes Artery's port. */
  public List<String> nodeOptions() {
    Map<String, String> settings = ofNode();
    if (mode == Mode.TLS) {
      ConfigFactory.parseResources("tidemark-tls.conf")
          .entrySet()
          .forEach(it -> settings.put(it.getKey(), it.getValue().unwrapped().toString()));
    }
    return settings.entrySet().stream()
        .map(it -> "-D" + it.getKey() + "=" + it.getValue())
        .toList();
  }

  /**
   * @param client {@link #ADMIN} or {@link #GUEST}
   */
  public Config ofClient(String client) {
    return switch (mode) {
      case NONE -> ConfigFactory.empty();
      case SECRET -> ConfigFactory.parseMap(Map.of(PATH + "login", loginOf(client)));
      case TLS -> ConfigFactory.parseMap(CertificateAuthority.settingsFor(dir.resolve(client)));
    };
  }

  public String secretOf(String client) {
    return secrets.get(client);
  }

  /** The current keys of a client, for sockets without an actor system. */
  public SSLContext tlsOf(String client) {
    return CertificateAuthority.contextFor(dir.resolve(client));
  }

  private String loginOf(String client) {
    return client + ":" + secrets.get(client);
  }
}
