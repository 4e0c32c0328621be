package io.tidemark.internal.controller.config;

import static io.tidemark.internal.controller.decision.ControllerRejections.reject;

import io.tidemark.common.Acl;
import io.tidemark.common.ErrorCode;
import io.tidemark.internal.controller.decision.MetadataBatchBuilder;
import io.tidemark.internal.metadata.MetadataImage;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import io.tidemark.internal.protocol.metadata.AclRules;
import io.tidemark.internal.protocol.metadata.MetadataRecord;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;

/**
 * Handles the controller's requests to create, delete and list Kafka-style ACLs, which are stored
 * in the metadata log.
 */
public final class AclChanges {
  public static final int MAX_ACLS = 10_000;

  private AclChanges() {}

  /**
   * Creates and deletes the requested ACLs. If one of the new ACLs is invalid or a limit is
   * exceeded, the whole request is rejected.
   */
  public static ControllerResponse alter(
      ControllerRequest.AlterAcls request, MetadataBatchBuilder changes) {
    if (request.create().size() + request.delete().size() > Acl.MAX_PER_MESSAGE) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "one request can change at most %s ACLs; send several",
          Acl.MAX_PER_MESSAGE);
    }
    for (Acl acl : request.create()) {
      String problem = AclRules.validationErrorOf(acl);
      if (problem != null) {
        return reject(ErrorCode.INVALID_REQUEST, "%s", problem);
      }
    }
    Set<Acl> existing = changes.image().acls().all();
    List<Acl> created =
        request.create().stream().distinct().filter(acl -> !existing.contains(acl)).toList();
    if (existing.size() + created.size() > MAX_ACLS) {
      return reject(
          ErrorCode.INVALID_REQUEST,
          "a cluster can have at most %s ACLs; replace some by rules for prefixes",
          MAX_ACLS);
    }
    created.forEach(acl -> changes.add(new MetadataRecord.AclCreated(acl)));
    for (Acl acl : request.delete()) {
      if (changes.image().acls().all().contains(acl)) {
        changes.add(new MetadataRecord.AclDeleted(acl));
      }
    }
    return new ControllerResponse.Done(ErrorCode.NONE);
  }

  /** Returns one page of the ACLs, beginning after the last one that the client has received. */
  public static ControllerResponse list(ControllerRequest.ListAcls request, MetadataImage image) {
    NavigableSet<Acl> all = image.acls().all();
    Set<Acl> rest = request.after() == null ? all : all.tailSet(request.after(), false);
    return new ControllerResponse.AclsListed(
        ErrorCode.NONE, rest.stream().limit(Acl.MAX_PER_MESSAGE).toList());
  }
}
