package io.tidemark.client;

import akka.Done;
import io.tidemark.common.Acl;
import io.tidemark.internal.dispatch.ElasticThreadPool;
import io.tidemark.internal.protocol.controller.ControllerRequest;
import io.tidemark.internal.protocol.controller.ControllerResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Manages the access control lists (ACLs) that determine what each client may do. Obtain an
 * instance from {@link TidemarkAdmin#acls}.
 *
 * <pre>{@code
 * admin.acls().create(List.of(
 *     Acl.allow("User:billing", Acl.Operation.READ, Acl.Resource.TOPIC, "orders")));
 * }</pre>
 *
 * <p>Brokers apply a change shortly after its stage completes. A stage fails with {@link
 * TopicException} if the request is invalid, is not authorized or times out. This class is
 * thread-safe.
 */
public final class AclAdmin {
  private final MetadataClient metadata;
  private final ElasticThreadPool pool;

  AclAdmin(MetadataClient metadata, ElasticThreadPool pool) {
    this.pool = pool;
    this.metadata = metadata;
  }

  /**
   * Adds up to {@value Acl#MAX_PER_MESSAGE} rules atomically. Rules that already exist are ignored.
   */
  public CompletionStage<Done> create(List<Acl> acls) {
    return pool.deliver(
        metadata
            .sendOrFail(null, new ControllerRequest.AlterAcls(acls, List.of()))
            .thenApply(done -> Done.getInstance()));
  }

  /**
   * Deletes up to {@value Acl#MAX_PER_MESSAGE} rules atomically. Rules that do not exist are
   * ignored.
   */
  public CompletionStage<Done> delete(List<Acl> acls) {
    return pool.deliver(
        metadata
            .sendOrFail(null, new ControllerRequest.AlterAcls(List.of(), acls))
            .thenApply(done -> Done.getInstance()));
  }

  /** Returns all rules, sorted by principal. */
  public CompletionStage<List<Acl>> list() {
    return pool.deliver(listRemaining(new ArrayList<>()));
  }

  /** Fetches the remaining rules page by page, and appends them to those fetched so far. */
  private CompletionStage<List<Acl>> listRemaining(List<Acl> acls) {
    Acl after = acls.isEmpty() ? null : acls.get(acls.size() - 1);
    return metadata
        .sendOrFail(null, new ControllerRequest.ListAcls(after))
        .thenCompose(
            response -> {
              List<Acl> page = ((ControllerResponse.AclsListed) response).acls();
              acls.addAll(page);
              return page.size() < Acl.MAX_PER_MESSAGE
                  ? CompletableFuture.completedFuture(acls)
                  : listRemaining(acls);
            });
  }
}
