package io.tidemark.management.internal.http;

import akka.actor.typed.ActorSystem;
import akka.http.javadsl.model.ContentTypes;
import akka.http.javadsl.model.HttpRequest;
import akka.http.javadsl.model.HttpResponse;
import akka.http.javadsl.model.StatusCode;
import akka.http.javadsl.model.StatusCodes;
import akka.http.javadsl.model.headers.HttpChallenge;
import akka.http.javadsl.model.headers.RawHeader;
import akka.http.javadsl.model.headers.WWWAuthenticate;
import akka.http.javadsl.server.Directives;
import akka.http.javadsl.server.PathMatchers;
import akka.http.javadsl.server.Route;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.client.TopicPartition;
import io.tidemark.cluster.Tidemark;
import io.tidemark.cluster.internal.node.Node;
import io.tidemark.common.Acl.Operation;
import io.tidemark.internal.dispatch.FailureCauses;
import io.tidemark.internal.logging.NodeLoggerNames;
import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.RequiredPermission;
import io.tidemark.internal.protocol.TopicName;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.metadata.BackupTask;
import io.tidemark.internal.security.Caller;
import io.tidemark.internal.security.RateLimitedLogger;
import io.tidemark.internal.text.EscapingLogger;
import io.tidemark.management.internal.monitor.ClusterMonitor;
import io.tidemark.management.internal.status.ClusterView;
import io.tidemark.management.internal.status.PartitionReport;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;

/**
 * The Akka HTTP routes under {@code /tidemark/}, which serve the dashboard's page and the JSON API
 * that the page and the command line use.
 *
 * <p>An instance acts for one principal, whose ACLs apply to each request. It dispatches requests
 * to their handlers, turns failures into JSON errors, and records changes in the audit log. Changes
 * use only PUT and DELETE, which prevents cross-site request forgery because browsers do not let
 * other sites send these methods.
 */
public final class DashboardRoutes {
  private static final Logger AUDIT = EscapingLogger.of(NodeLoggerNames.AUDIT);
  private static final RateLimitedLogger DENIALS = new RateLimitedLogger(AUDIT);
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String ROOT = "tidemark";

  private final ActorSystem<?> system;
  private final Caller caller;
  private final Permissions permissions;

  /** What visitors may do at most, whatever the ACLs allow. */
  public enum Permissions {
    /**
     * May see the cluster's status, but may neither read the application's data nor change
     * anything.
     */
    OVERVIEW,
    READ,
    CHANGE
  }

  public DashboardRoutes(ActorSystem<?> system, Caller caller, Permissions permissions) {
    this.system = system;
    this.caller = caller;
    this.permissions = permissions;
  }

  /** Returns the routes for the page and the API. They check the ACLs, but no password. */
  public Route withoutLogin() {
    return Directives.pathPrefix(
        ROOT,
        () ->
            Directives.concat(
                Directives.pathEndOrSingleSlash(
                    () -> Directives.get(() -> Directives.complete(DashboardPage.PAGE))),
                Directives.path(
                    PathMatchers.segment("scripts").slash(PathMatchers.segment()),
                    fileName ->
                        Directives.get(() -> Directives.complete(DashboardPage.script(fileName)))),
                Directives.path(
                    PathMatchers.segment("api").slash(PathMatchers.segment()),
                    endpoint ->
                        Directives.extractRequest(
                            request ->
                                Directives.completeWithFuture(
                                    handleApiRequest(endpoint, request))))));
  }

  /**
   * Returns a route that responds to every request for the dashboard with status 403 and the
   * reason.
   */
  public static Route rejectAll(String reason) {
    return Directives.pathPrefix(
        ROOT,
        () -> Directives.complete(errorResponse(new HttpException(StatusCodes.FORBIDDEN, reason))));
  }

  /**
   * Returns the routes with password protection. A request without the correct password gets a
   * basic authentication challenge, which opens the browser's login dialog.
   */
  public Route withLogin(DashboardLogin login) {
    HttpResponse challenge =
        errorResponse(
                new HttpException(
                    StatusCodes.UNAUTHORIZED,
                    "The password is missing or wrong; it is the node's "
                        + DashboardLogin.PASSWORD_SETTING))
            .addHeader(WWWAuthenticate.create(HttpChallenge.createBasic("Tidemark")));
    Route rejection = Directives.pathPrefix(ROOT, () -> Directives.complete(challenge));
    Route routes = withoutLogin();
    return Directives.extractRequest(
        request -> login.hasCorrectPassword(request) ? routes : rejection);
  }

  /**
   * Runs a request to an endpoint under {@code /tidemark/api/}, and responds with its result or
   * error as JSON.
   */
  private CompletionStage<HttpResponse> handleApiRequest(String endpoint, HttpRequest request) {
    String method = request.method().value();
    Node node = Node.of(Tidemark.get(system).system());
    return CompletableFuture.completedFuture(request)
        .thenApply(it -> new ApiRequest(node, caller, HeaderParameters.queryOf(it).toMap()))
        .thenCompose(
            apiRequest -> {
              apiRequest.requirePermission(RequiredPermission.cluster(Operation.DESCRIBE));
              return dispatch(method, endpoint, apiRequest)
                  .thenApplyAsync(
                      result ->
                          result instanceof HttpResponse download
                              ? download
                              : jsonResponse(StatusCodes.OK, result),
                      system.executionContext());
            })
        .handle(
            (result, failure) -> {
              HttpResponse response = failure == null ? result : errorResponse(failure);
              if (!method.equals("GET")) {
                boolean isRefused =
                    failure != null
                        && FailureCauses.unwrap(failure) instanceof HttpException rejection
                        && rejection.isRefusal();
                audit(endpoint, request, response.status(), isRefused);
              }
              return response;
            });
  }

  /**
   * Writes the audit log. Every API request other than a GET passes through here, so that a new
   * endpoint is audited automatically.
   */
  private void audit(String endpoint, HttpRequest request, StatusCode status, boolean isRefused) {
    String method = request.method().value();
    String subject = caller.user() + " at the dashboard: " + method;
    // After a timeout or a conflict, the change may still have been made, at least in part.
    boolean isPossiblyDone =
        status.isSuccess()
            || status.equals(StatusCodes.CONFLICT)
            || status.equals(StatusCodes.SERVICE_UNAVAILABLE);
    if (status.equals(StatusCodes.FORBIDDEN)) {
      DENIALS.warn(() -> subject + " " + endpoint + ": denied");
    } else if (isPossiblyDone && !BackupRoutes.isPolled(method, endpoint)) {
      String failure = isRefused ? "refused" : "result unknown (" + status + ")";
      AUDIT.info(
          "{} {}: {}",
          subject,
          request.getUri().query(HeaderParameters.queryOf(request)).toRelative(),
          status.isSuccess() ? "done" : failure);
    } else {
      AUDIT.debug("{} {}: {}", subject, request.getUri().path(), status);
    }
  }

  private CompletionStage<?> dispatch(String method, String endpoint, ApiRequest apiRequest) {
    if (method.equals("GET")) {
      return handleRead(endpoint, apiRequest);
    }
    return handleChange(method + " " + endpoint, apiRequest);
  }

  /** Passes a GET request to its endpoint's handler, and returns the value to send as JSON. */
  private CompletionStage<?> handleRead(String endpoint, ApiRequest apiRequest) {
    return switch (endpoint) {
      case "status" ->
          clusterSnapshot()
              .thenApply(
                  it ->
                      mayReadApplicationData(apiRequest)
                          ? it.status()
                          : it.status().withoutApplicationData());
      case "topics" ->
          clusterSnapshot().thenApply(it -> DashboardTables.listTopics(apiRequest, it));
      case "topic" ->
          clusterSnapshot().thenApply(it -> DashboardTables.describeTopic(apiRequest, it));
      case "rights" -> CompletableFuture.completedFuture(allowedChanges(apiRequest));
      case "partitions" ->
          clusterSnapshot().thenApply(it -> DashboardTables.listPartitions(apiRequest, it));
      case "partition" ->
          clusterSnapshot().thenCompose(it -> describePartition(apiRequest, it.view()));
      case "groups" ->
          clusterSnapshot().thenApply(it -> DashboardTables.listGroups(apiRequest, it));
      case "group" ->
          clusterSnapshot().thenApply(it -> DashboardTables.describeGroup(apiRequest, it));
      case "backups" -> BackupRoutes.runTask(apiRequest, BackupTask.Kind.LIST);
      case "records", "record", "record-bytes" -> {
        requireLogin();
        yield RecordRoutes.read(endpoint, apiRequest, system);
      }
      case "entity" -> {
        requireLogin();
        yield EntityHistory.readPage(apiRequest);
      }
      case "machine" -> {
        requireLogin();
        yield MachineRoutes.inspect(apiRequest);
      }
      case "list" -> {
        requireLogin();
        yield MachineRoutes.readList(apiRequest);
      }
      case "parked" -> {
        requireLogin();
        yield ParkedWorkRoutes.list(apiRequest);
      }
      case "log-levels" ->
          CompletableFuture.completedFuture(
              Map.of(
                  "readOnly",
                  permissions != Permissions.CHANGE,
                  "levels",
                  LogLevelRoutes.listLevels()));
      default -> throw unknownEndpoint("GET " + endpoint);
    };
  }

  private CompletionStage<PartitionReport> describePartition(
      ApiRequest apiRequest, ClusterView view) {
    TopicPartition requested = apiRequest.authorizePartition(Operation.DESCRIBE);
    List<PartitionId> partitionsInView = view.image().partitionsOf(requested.topic());
    // The view can be slightly older than the metadata against which the request was validated.
    if (requested.partition() >= partitionsInView.size()) {
      throw new HttpException(
          StatusCodes.SERVICE_UNAVAILABLE,
          "Partition %s has only just been created. Try again in a second".formatted(requested));
    }
    return ClusterMonitor.get(system)
        .describePartition(view, partitionsInView.get(requested.partition()));
  }

  /**
   * Passes a PUT or DELETE request to its handler, unless the dashboard is read-only.
   *
   * @param methodAndEndpoint the HTTP method and the endpoint, such as {@code PUT drain}
   */
  private CompletionStage<?> handleChange(String methodAndEndpoint, ApiRequest apiRequest) {
    requireLogin();
    if (permissions != Permissions.CHANGE) {
      throw new HttpException(
          StatusCodes.FORBIDDEN,
          "The dashboard is read-only. To allow changes, set akka.management.http.route-providers-read-only = false");
    }
    return switch (methodAndEndpoint) {
      case "PUT log-levels" ->
          CompletableFuture.completedFuture(LogLevelRoutes.setLevel(apiRequest));
      case "PUT offsets" -> GroupOffsetReset.run(apiRequest);
      case "PUT voters" -> RepairRoutes.sendForNode(apiRequest, ControllerRequest.AddVoter::new);
      case "DELETE voters" ->
          RepairRoutes.sendForNode(apiRequest, ControllerRequest.RemoveVoter::new);
      case "DELETE nodes" ->
          RepairRoutes.sendForNode(apiRequest, ControllerRequest.UnregisterBroker::new);
      case "PUT drain" -> RepairRoutes.sendForNode(apiRequest, ControllerRequest.DrainBroker::new);
      case "DELETE drain" ->
          RepairRoutes.sendForNode(apiRequest, ControllerRequest.ActivateBroker::new);
      case "PUT parked" -> ParkedWorkRoutes.retry(apiRequest, system);
      case "DELETE parked" -> ParkedWorkRoutes.discard(apiRequest);
      case "DELETE type" -> MachineRoutes.removeType(apiRequest);
      case "DELETE lock" -> MachineRoutes.releaseLock(apiRequest, system);
      case "PUT level" -> RepairRoutes.raiseFeatureLevel(apiRequest);
      case "PUT pause" ->
          RepairRoutes.send(apiRequest, ControllerRequest.AlterSettings.pauseMoves(true));
      case "DELETE pause" ->
          RepairRoutes.send(apiRequest, ControllerRequest.AlterSettings.pauseMoves(false));
      case "PUT backup" -> BackupRoutes.runTask(apiRequest, BackupTask.Kind.TAKE);
      case "PUT backups" -> BackupRoutes.runTaskOnRequestedStore(apiRequest, BackupTask.Kind.LIST);
      case "PUT verify" -> BackupRoutes.runTaskOnRequestedStore(apiRequest, BackupTask.Kind.VERIFY);
      case "PUT restore" -> BackupRoutes.restore(apiRequest);
      case "PUT cancel-restore" -> BackupRoutes.runTask(apiRequest, BackupTask.Kind.CANCEL_RESTORE);
      case "DELETE restore" -> RepairRoutes.send(apiRequest, new ControllerRequest.FinishRestore());
      case "PUT loss" -> RepairRoutes.acceptLoss(apiRequest);
      case "DELETE records" -> RepairRoutes.deleteRecords(apiRequest);
      default -> throw unknownEndpoint(methodAndEndpoint);
    };
  }

  /**
   * Tells the page which kinds of changes to offer buttons for. Each change is authorized again
   * when it is requested.
   */
  private Map<String, Boolean> allowedChanges(ApiRequest apiRequest) {
    boolean mayChange = permissions == Permissions.CHANGE;
    return Map.of(
        "cluster",
        mayChange && apiRequest.isAuthorized(RequiredPermission.cluster(Operation.ALTER)),
        "machine",
        mayChange
            && apiRequest.isAuthorized(
                RequiredPermission.topic(
                    Operation.WRITE, TopicName.MACHINES + apiRequest.parameter("type"))),
        "group",
        mayChange
            && apiRequest.hasParameter("group")
            && apiRequest.isAuthorized(
                RequiredPermission.group(Operation.READ, apiRequest.parameter("group"))));
  }

  /**
   * Returns whether the caller may read all state machines and entities. Only then may the status
   * include details, such as exception messages, that can quote their data.
   */
  private boolean mayReadApplicationData(ApiRequest apiRequest) {
    return permissions != Permissions.OVERVIEW
        && apiRequest.node().broker().image().topicsByName().keySet().stream()
            .filter(it -> it.startsWith(TopicName.MACHINES) || it.startsWith(TopicName.JOURNAL))
            .allMatch(it -> apiRequest.isAuthorized(RequiredPermission.topic(Operation.READ, it)));
  }

  /** Fails the request with status 403 if the visitor may see only the cluster's status. */
  private void requireLogin() {
    if (permissions == Permissions.OVERVIEW) {
      throw new HttpException(
          StatusCodes.FORBIDDEN,
          "Records and changes need a login; set " + DashboardLogin.PASSWORD_SETTING);
    }
  }

  private CompletionStage<ClusterMonitor.Snapshot> clusterSnapshot() {
    return ClusterMonitor.get(system).snapshot();
  }

  private static HttpException unknownEndpoint(String methodAndEndpoint) {
    return new HttpException(
        StatusCodes.NOT_FOUND,
        methodAndEndpoint + " is not part of the API; see docs/monitoring.md");
  }

  /**
   * Converts an exception to a JSON error, with status 503 unless it is an {@link HttpException}.
   */
  private static HttpResponse errorResponse(Throwable failure) {
    Throwable cause = FailureCauses.unwrap(failure);
    StatusCode status =
        cause instanceof HttpException rejection
            ? rejection.status()
            : StatusCodes.SERVICE_UNAVAILABLE;
    return jsonResponse(
        status, Map.of("error", Objects.requireNonNullElse(cause.getMessage(), cause.toString())));
  }

  private static HttpResponse jsonResponse(StatusCode status, Object content) {
    try {
      return HttpResponse.create()
          .withStatus(status)
          .addHeader(RawHeader.create("Cache-Control", "no-store"))
          .addHeader(RawHeader.create("X-Content-Type-Options", "nosniff"))
          .withEntity(ContentTypes.APPLICATION_JSON, JSON.writeValueAsBytes(content));
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }
}
