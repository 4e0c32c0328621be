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
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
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
import org.apache.kafka.common.requests.AbstractRequest;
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

  public void describe(
      DescribeAclsRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    reply(
        request,
        answer,
        list(caller, new ArrayList<>())
            .thenApply(
                all -> {
                  List<AclBinding> found = matching(request.filter(), all);
                  return new DescribeAclsResponse(
                      new DescribeAclsResponseData()
                          .setResources(DescribeAclsResponse.aclsResources(found)),
                      request.version());
                }));
  }

  public void create(CreateAclsRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    CreateAclsResponseData created = new CreateAclsResponseData();
    request.aclCreations().forEach(it -> created.results().add(new AclCreationResult()));
    reply(
        request,
        answer,
        CompletableFuture.completedFuture(request.aclCreations())
            .thenApply(
                all ->
                    all.stream()
                        .map(CreateAclsRequest::aclBinding)
                        .map(AclRequests::aclOf)
                        .toList())
            .thenCompose(acls -> alter(caller, acls, part -> new AlterAcls(part, List.of())))
            .thenApply(done -> new CreateAclsResponse(created)));
  }

  public void delete(DeleteAclsRequest request, Caller caller, Consumer<AbstractResponse> answer) {
    reply(
        request,
        answer,
        list(caller, new ArrayList<>()).thenCompose(all -> deleteMatchingAcls(request, caller, all)));
  }

  private CompletionStage<AbstractResponse> deleteMatchingAcls(
      DeleteAclsRequest request, Caller caller, List<Acl> all) {
    if ((long) request.filters().size() * all.size() > MAX_COMPARISONS) {
      throw Errors.INVALID_REQUEST.exception(
          "too many filters for %s ACLs; send at most %s in one request"
              .formatted(all.size(), MAX_COMPARISONS / all.size()));
    }
    DeleteAclsResponseData response = new DeleteAclsResponseData();
    Set<Acl> remaining = new LinkedHashSet<>(all);
    for (AclBindingFilter filter : request.filters()) {
      DeleteAclsFilterResult result = new DeleteAclsFilterResult();
      for (AclBinding binding : matching(filter, remaining)) {
        remaining.remove(aclOf(binding));
        result.matchingAcls().add(DeleteAclsResponse.matchingAcl(binding, ApiError.NONE));
      }
      response.filterResults().add(result);
    }
    List<Acl> deleted = all.stream().filter(it -> !remaining.contains(it)).toList();
    return alter(caller, deleted, part -> new AlterAcls(List.of(), part))
        .thenApply(done -> new DeleteAclsResponse(response, request.version()));
  }

  private static List<AclBinding> matching(AclBindingFilter filter, Collection<Acl> acls) {
    return acls.stream().map(AclRequests::bindingOf).filter(filter::matches).toList();
  }

  /** Fetches the remaining pages of ACLs from the controller, and appends them to {@code known}. */
  private CompletionStage<List<Acl>> list(Caller caller, List<Acl> known) {
    Acl last = known.isEmpty() ? null : known.get(known.size() - 1);
    return control(caller, new ControllerRequest.ListAcls(last))
        .thenApply(response -> ((ControllerResponse.AclsListed) response).acls())
        .thenCompose(
            page -> { if (page.isEmpty()) { return CompletableFuture.completedFuture(known); }
known.addAll(page); return list(caller, known); });
  }

  /** Sends ACL changes to the controller in batches that fit into one message, and stops at the first failure. */
  private CompletionStage<ControllerResponse> alter(
      Caller caller, List<Acl> acls, Function<List<Acl>, AlterAcls> change) {
    int count = Math.min(acls.size(), Acl.MAX_PER_MESSAGE);
    CompletionStage<ControllerResponse> first =
        control(caller, change.apply(acls.subList(0, count)));
    if (count == acls.size()) { return first; } return first.thenCompose(done -> alter(caller, acls.subList(count, acls.size()), change));
  }

  /** Sends a request to the active controller. An error response fails the stage with the corresponding Kafka exception. */
  private CompletionStage<ControllerResponse> control(Caller caller, ControllerRequest request) {
    CompletableFuture<ControllerResponse> result = new CompletableFuture<>();
    broker.control(
        caller,
        request,
        response -> {
          if (response instanceof ControllerResponse.Failed failed) {
            result.completeExceptionally(
                Errors.forCode(KafkaErrors.codeOf(failed.error())).exception(failed.message()));
          } else {
            result.complete(response);
          }
        });
    return result;
  }

  private static void reply(
      AbstractRequest request,
      Consumer<AbstractResponse> answer,
      CompletionStage<AbstractResponse> response) {
    response.exceptionally(request::getErrorResponse).thenAccept(answer);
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

  /** Converts a Kafka ACL binding to Tidemark's ACL, or throws Kafka's INVALID_REQUEST exception if it is invalid or unsupported. */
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
    String problem = AclRules.problemOf(acl); if (problem != null) { throw Errors.INVALID_REQUEST.exception(problem); }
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
