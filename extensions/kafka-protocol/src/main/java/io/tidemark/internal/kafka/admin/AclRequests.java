package io.tidemark.internal.kafka.admin;

import io.tidemark.common.Acl;
import io.tidemark.internal.broker.access.BrokerApi;
import io.tidemark.internal.kafka.common.KafkaErrors;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerRequest.AlterAcls;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.AclRules;
import io.tidemark.internal.security.Caller;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.CreateAclsResponseData;
import org.apache.kafka.common.message.CreateAclsResponseData.AclCreationResult;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.DeleteAclsResponseData.DeleteAclsFilterResult;
import org.apache.kafka.common.message.DescribeAclsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.common.requests.CreateAclsResponse;
import org.apache.kafka.common.requests.DeleteAclsRequest;
import org.apache.kafka.common.requests.DeleteAclsResponse;
import org.apache.kafka.common.requests.DescribeAclsRequest;
import org.apache.kafka.common.requests.DescribeAclsResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Handles Kafka's DescribeAcls, CreateAcls and DeleteAcls requests, which {@code kafka-acls} sends.
 * Even reads go to the active controller, because this node's copy of the ACLs may be out of date.
 */
public final class AclRequests {
  /** Limits the CPU time of a DeleteAcls request, which compares every filter with every ACL. */
  private static final int MAX_COMPARISONS = 1_000_000;

  private final BrokerApi broker;

  public AclRequests(BrokerApi broker) {
    this.broker = broker;
  }

  public CompletableFuture<AbstractResponse> handleDescribeAcls(
      DescribeAclsRequest request, Caller caller) {
    return listAcls(caller, new ArrayList<>())
        .thenApply(
            allAcls -> {
              List<AclBinding> bindings = matchingBindings(request.filter(), allAcls);
              return new DescribeAclsResponse(
                  new DescribeAclsResponseData()
                      .setResources(DescribeAclsResponse.aclsResources(bindings)),
                  request.version());
            });
  }

  public CompletableFuture<AbstractResponse> handleCreateAcls(
      CreateAclsRequest request, Caller caller) {
    CreateAclsResponseData response = new CreateAclsResponseData();
    request.aclCreations().forEach(it -> response.results().add(new AclCreationResult()));
    return CompletableFuture.completedFuture(request.aclCreations())
        .thenApply(
            creations ->
                creations.stream()
                    .map(CreateAclsRequest::aclBinding)
                    .map(AclRequests::aclOf)
                    .toList())
        .thenCompose(acls -> alterInBatches(caller, acls, batch -> new AlterAcls(batch, List.of())))
        .thenApply(done -> new CreateAclsResponse(response));
  }

  public CompletableFuture<AbstractResponse> handleDeleteAcls(
      DeleteAclsRequest request, Caller caller) {
    return listAcls(caller, new ArrayList<>())
        .thenCompose(allAcls -> deleteMatchingAcls(request, caller, allAcls));
  }

  private CompletableFuture<AbstractResponse> deleteMatchingAcls(
      DeleteAclsRequest request, Caller caller, List<Acl> allAcls) {
    if ((long) request.filters().size() * allAcls.size() > MAX_COMPARISONS) {
      throw Errors.INVALID_REQUEST.exception(
          "too many filters for %s ACLs; send at most %s in one request"
              .formatted(allAcls.size(), MAX_COMPARISONS / allAcls.size()));
    }
    DeleteAclsResponseData response = new DeleteAclsResponseData();
    Set<Acl> remaining = new LinkedHashSet<>(allAcls);
    for (AclBindingFilter filter : request.filters()) {
      DeleteAclsFilterResult result = new DeleteAclsFilterResult();
      for (AclBinding binding : matchingBindings(filter, remaining)) {
        remaining.remove(aclOf(binding));
        result.matchingAcls().add(DeleteAclsResponse.matchingAcl(binding, ApiError.NONE));
      }
      response.filterResults().add(result);
    }
    List<Acl> deleted = allAcls.stream().filter(it -> !remaining.contains(it)).toList();
    return alterInBatches(caller, deleted, batch -> new AlterAcls(List.of(), batch))
        .thenApply(done -> new DeleteAclsResponse(response, request.version()));
  }

  private static List<AclBinding> matchingBindings(AclBindingFilter filter, Collection<Acl> acls) {
    return acls.stream().map(AclRequests::bindingOf).filter(filter::matches).toList();
  }

  /**
   * Fetches the remaining pages of ACLs from the controller, and appends them to {@code collected}.
   */
  private CompletableFuture<List<Acl>> listAcls(Caller caller, List<Acl> collected) {
    Acl last = collected.isEmpty() ? null : collected.get(collected.size() - 1);
    return sendToController(caller, new ControllerRequest.ListAcls(last))
        .thenApply(response -> ((ControllerResponse.AclsListed) response).acls())
        .thenCompose(
            page -> {
              if (page.isEmpty()) {
                return CompletableFuture.completedFuture(collected);
              }
              collected.addAll(page);
              return listAcls(caller, collected);
            });
  }

  /**
   * Sends ACL changes to the controller in batches that fit into one message, and stops at the
   * first failure.
   */
  private CompletableFuture<ControllerResponse> alterInBatches(
      Caller caller, List<Acl> acls, Function<List<Acl>, AlterAcls> toRequest) {
    int count = Math.min(acls.size(), Acl.MAX_PER_MESSAGE);
    CompletableFuture<ControllerResponse> firstBatch =
        sendToController(caller, toRequest.apply(acls.subList(0, count)));
    if (count == acls.size()) {
      return firstBatch;
    }
    return firstBatch.thenCompose(
        done -> alterInBatches(caller, acls.subList(count, acls.size()), toRequest));
  }

  /**
   * Sends a request to the active controller. An error response fails the future with the
   * corresponding Kafka exception.
   */
  private CompletableFuture<ControllerResponse> sendToController(
      Caller caller, ControllerRequest request) {
    CompletableFuture<ControllerResponse> result = new CompletableFuture<>();
    broker.sendToController(
        caller,
        request,
        response -> {
          if (response instanceof ControllerResponse.Failed failed) {
            result.completeExceptionally(
                KafkaErrors.closestTo(failed.error()).exception(failed.message()));
          } else {
            result.complete(response);
          }
        });
    return result;
  }

  private static AclBinding bindingOf(Acl acl) {
    return new AclBinding(
        new ResourcePattern(
            constantWithSameName(ResourceType.class, acl.resource()),
            acl.name(),
            constantWithSameName(PatternType.class, acl.patternType())),
        new AccessControlEntry(
            acl.principal(),
            acl.host(),
            constantWithSameName(AclOperation.class, acl.operation()),
            constantWithSameName(AclPermissionType.class, acl.permission())));
  }

  /**
   * Converts a Kafka ACL binding to Tidemark's ACL, or throws Kafka's INVALID_REQUEST exception if
   * it is invalid or unsupported.
   */
  private static Acl aclOf(AclBinding binding) {
    AccessControlEntry entry = binding.entry();
    ResourcePattern pattern = binding.pattern();
    Acl acl =
        new Acl(
            constantWithSameName(Acl.Permission.class, entry.permissionType()),
            entry.principal(),
            entry.host(),
            constantWithSameName(Acl.Operation.class, entry.operation()),
            constantWithSameName(Acl.Resource.class, pattern.resourceType()),
            constantWithSameName(Acl.PatternType.class, pattern.patternType()),
            pattern.name());
    String problem = AclRules.validationErrorOf(acl);
    if (problem != null) {
      throw Errors.INVALID_REQUEST.exception(problem);
    }
    return acl;
  }

  private static <E extends Enum<E>> E constantWithSameName(Class<E> type, Enum<?> value) {
    try {
      return Enum.valueOf(type, value.name());
    } catch (IllegalArgumentException e) {
      throw Errors.INVALID_REQUEST.exception("Tidemark has no ACLs for " + value);
    }
  }
}
