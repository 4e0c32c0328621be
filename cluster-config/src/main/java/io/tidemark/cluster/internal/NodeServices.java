package io.tidemark.cluster.internal;

import akka.Done;
import com.typesafe.config.Config;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.Request;
import io.tidemark.internal.protocol.Response;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.group.GroupRequest;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.settings.SettingsReader;
import io.tidemark.internal.text.EscapingLogger;
import java.lang.reflect.InvocationTargetException;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.slf4j.Logger;

/**
 * Creates the {@link NodeService} of each optional module on the class path, and passes the node's
 * calls on to all of them. This class is thread-safe.
 *
 * <p>The modules are listed in {@code reference.conf} and not found with {@code ServiceLoader},
 * because every build of a single jar for Akka already merges those files, whereas it may silently
 * keep only one module's service file.
 */
public final class NodeServices implements NodeObserver {
  private static final Logger LOG = EscapingLogger.of(NodeServices.class);
  private static final String REGISTRY = "tidemark.modules";

  /** The entry of the module {@code tidemark-services}, which serves all internal topics. */
  private static final String SERVICES_MODULE = "services";

  /** The entry of the module {@code tidemark-backup}. */
  private static final String BACKUP_MODULE = "backup";

  private final int brokerId;
  private final Map<String, NodeService> byModule = new TreeMap<>();
  private boolean hasWarned;

  /** Creates the services without starting them. An empty class name leaves a module out. */
  public NodeServices(NodeContext node) {
    this.brokerId = node.brokerId();
    Config config = node.system().settings().config();
    SettingsReader reader = new SettingsReader(config);
    for (String module : config.getObject(REGISTRY).keySet()) {
      String path = REGISTRY + "." + module;
      if (!reader.getString(path).isEmpty()) {
        byModule.put(module, instantiate(reader, path, node));
      }
    }
    byModule.computeIfAbsent(BACKUP_MODULE, module -> new MissingBackups(node));
  }

  private static NodeService instantiate(SettingsReader reader, String path, NodeContext node) {
    String className = reader.getString(path);
    try {
      return Class.forName(className)
          .asSubclass(NodeService.class)
          .getConstructor(NodeContext.class)
          .newInstance(node);
    } catch (InvocationTargetException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException("cannot create " + className, e.getCause());
    } catch (ReflectiveOperationException | ClassCastException e) {
      return reader.fail(
          path, className, "the default, whose class must be on the class path (" + e + ")");
    }
  }

  /** Returns the service that has this type, or empty if its module is missing. */
  public <S> Optional<S> find(Class<S> type) {
    return byModule.values().stream().filter(type::isInstance).map(type::cast).findFirst();
  }

  /** Returns whether this node can serve the partitions of internal topics as their leader. */
  public boolean servesInternalTopics() {
    return byModule.containsKey(SERVICES_MODULE);
  }

  /** Returns the backup module's service, or its stand-in if the module is missing. */
  public NodeBackups backups() {
    return find(NodeBackups.class).orElseThrow();
  }

  /** Returns what this node asks of a new cluster when it registers. */
  public RestoreOrder restoreOrder() {
    return backups().restoreOrder();
  }

  public void start() {
    byModule.values().forEach(NodeService::start);
  }

  @Override
  public void onMetadataChanged(MetadataImage metadata) {
    byModule.values().forEach(service -> service.onMetadataChanged(metadata));
    if (!servesInternalTopics() && !hasWarned && hasInternalTopic(metadata)) {
      hasWarned = true;
      LOG.warn(
          "Node {} lacks the dependency tidemark-services, but its cluster has topics of consumer groups, transactions, state machines or entities. The node replicates these topics, but neither leads nor compacts them. Add the dependency if the application uses them",
          brokerId);
    }
  }

  private static boolean hasInternalTopic(MetadataImage metadata) {
    return !metadata.hostings().isEmpty()
        || TopicName.INTERNAL.stream().anyMatch(metadata.topicsByName()::containsKey);
  }

  /** Passes a request to the service that is responsible for it, or rejects it if there is none. */
  public void handleRequest(Request<?> request, Consumer<Response> respond) {
    if (byModule.values().stream().noneMatch(service -> service.tryHandle(request, respond))) {
      // Such a node never coordinates a group, so the client has outdated metadata and must look
      // for the coordinator again.
      ErrorCode error =
          request instanceof GroupRequest ? ErrorCode.NOT_COORDINATOR : ErrorCode.SERVICES_MISSING;
      String reason =
          "node %s cannot take part in consumer groups or transactions. Add the dependency tidemark-services to its application";
      respond.accept(request.errorResponse(error, reason.formatted(brokerId)));
    }
  }

  /** Returns what the first service that has not caught up waits for, or nothing if all have. */
  public Optional<String> reasonNotCaughtUp() {
    return byModule.values().stream()
        .flatMap(service -> service.reasonNotCaughtUp().stream())
        .findFirst();
  }

  /** Returns the first reason for which a service keeps a node that has caught up unready. */
  public Optional<String> reasonNotReady() {
    return byModule.values().stream()
        .flatMap(service -> service.reasonNotReady().stream())
        .findFirst();
  }

  public void onLogCompacted(String persistenceId, long offset) {
    byModule.values().forEach(service -> service.onLogCompacted(persistenceId, offset));
  }

  /** Returns a stage that completes when all services have saved their state. */
  public CompletionStage<Done> beforeTermination() {
    return CompletableFuture.allOf(
            byModule.values().stream()
                .map(service -> service.beforeTermination().toCompletableFuture())
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(all -> Done.done());
  }
}
