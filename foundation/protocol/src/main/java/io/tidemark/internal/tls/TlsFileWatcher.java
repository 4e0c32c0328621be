package io.tidemark.internal.tls;

import akka.actor.AbstractExtensionId;
import akka.actor.ActorSystem;
import akka.actor.Extension;
import com.typesafe.config.Config;
import io.tidemark.internal.extension.ExtensionIds;
import io.tidemark.internal.supervision.BackgroundFailures;
import io.tidemark.internal.supervision.FatalFailureMonitor;
import io.tidemark.internal.text.EscapingLogger;
import java.nio.file.Path;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Keeps an actor system's TLS keys up to date with their files, which it reads every second in the
 * background. A handshake therefore never waits for the disk, and a broken renewal is reported
 * before a new connection needs it. This class is thread-safe.
 *
 * <p>Invariant: the key in use belongs to the certificate in use, and a certificate that the
 * authorities accept is never replaced by one that they reject. While the files are unusable, the
 * previous keys stay in use.
 */
public final class TlsFileWatcher implements Extension {
  static final String SETTINGS = "akka.remote.artery.ssl.rotating-keys-engine";

  private static final Logger LOG = EscapingLogger.of(TlsFileWatcher.class);
  private static final String TASK_NAME = "Reloading the TLS certificates";
  private static final Duration INTERVAL = Duration.ofSeconds(1);
  private static final int MAX_READS = 3;

  private static final AbstractExtensionId<TlsFileWatcher> ID =
      ExtensionIds.classic(TlsFileWatcher::new);

  /**
   * The files with the private key, the certificate chain and the trusted authorities, in this
   * order.
   */
  private final List<Path> files;

  private final SecureRandom random;
  private final BackgroundFailures failures;
  private List<Pem> loadedContent = List.of();
  private String loggedFailure = "";
  private volatile @Nullable TlsKeys keys;

  static TlsFileWatcher get(ActorSystem system) {
    return ID.get(system);
  }

  /** Returns when the certificates expire, or nothing without TLS or with another provider. */
  public static Optional<CertificateExpiry> expiryIn(ActorSystem system) {
    if (!system.hasExtension(ID)) {
      return Optional.empty();
    }
    return Optional.of(get(system).keys().expiry());
  }

  private TlsFileWatcher(ActorSystem system) {
    Config config = system.settings().config().getConfig(SETTINGS);
    this.files =
        Stream.of("key-file", "cert-file", "ca-cert-file")
            .map(setting -> Path.of(config.getString(setting)))
            .toList();
    this.random = createSecureRandom(config.getString("random-number-generator"));
    this.failures = BackgroundFailures.get(system);
    loadIfChanged();
    system
        .scheduler()
        .scheduleWithFixedDelay(
            INTERVAL,
            INTERVAL,
            FatalFailureMonitor.get(system).failNodeOnError(this::reload),
            system.dispatchers().lookup("tidemark.blocking-dispatcher"));
  }

  private static SecureRandom createSecureRandom(String name) {
    try {
      boolean isDefault = name.isEmpty() || name.equals("SecureRandom");
      return isDefault ? new SecureRandom() : SecureRandom.getInstance(name);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalArgumentException(
          "%s.random-number-generator is %s, which this JVM does not have"
              .formatted(SETTINGS, name),
          e);
    }
  }

  /** Returns the keys that new connections use. */
  TlsKeys keys() {
    if (keys == null) {
      throw new IllegalStateException("the constructor either loads the first keys or fails");
    }
    return keys;
  }

  /**
   * Reloads the files if they have changed. If they are unusable, reports that and keeps the
   * previous keys.
   */
  synchronized void reload() {
    try {
      if (loadIfChanged()) {
        LOG.info(
            "Reloaded the TLS files. New connections use the certificate in {}, which expires at {}",
            files.get(1),
            keys().expiry().own());
      }
      loggedFailure = "";
      failures.clear(TASK_NAME);
    } catch (RuntimeException e) {
      String reason = String.valueOf(e.getMessage());
      failures.report(TASK_NAME, reason);
      if (!reason.equals(loggedFailure)) {
        loggedFailure = reason;
        LOG.warn("{}. The previous keys stay in use until the files are corrected", reason);
      }
    }
  }

  /**
   * Reads the files, and installs their keys if the content has changed. Returns whether it has.
   */
  private synchronized boolean loadIfChanged() {
    List<Pem> content = readFiles();
    if (content.equals(loadedContent)) {
      return false;
    }
    // Kubernetes replaces all files at once, but that can happen between two of our reads.
    for (int i = 0; i < MAX_READS; i++) {
      List<Pem> secondRead = readFiles();
      if (secondRead.equals(content)) {
        install(content);
        return true;
      }
      content = secondRead;
    }
    throw new IllegalArgumentException("The TLS files %s keep changing".formatted(files));
  }

  /**
   * Makes new connections use the content of the key, certificate and authority files. If the
   * authorities reject the new certificate but accept the previous one, installs only the
   * authorities and throws.
   */
  private void install(List<Pem> content) {
    Pem authorities = content.get(2);
    TlsKeys next = TlsKeys.of(content.get(0), content.get(1), authorities, random);
    if (next.rejection().isPresent() && !loadedContent.isEmpty()) {
      // The new authorities apply in any case, because one of the old ones may be compromised.
      TlsKeys previous =
          TlsKeys.of(loadedContent.get(0), loadedContent.get(1), authorities, random);
      if (previous.rejection().isEmpty()) {
        keys = previous;
        loadedContent = List.of(loadedContent.get(0), loadedContent.get(1), authorities);
        throw new IllegalArgumentException(
            "The authorities in %s reject the new certificate in %s, so other nodes would reject it too (%s). If it comes from a new authority, first add that authority on all nodes"
                .formatted(files.get(2), files.get(1), next.rejection().get()));
      }
    }
    keys = next;
    loadedContent = content;
  }

  private List<Pem> readFiles() {
    return files.stream().map(Pem::read).toList();
  }
}
