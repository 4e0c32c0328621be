package io.tidemark.bench.accounts;

import akka.actor.AbstractExtensionId;
import akka.actor.Address;
import akka.actor.ExtendedActorSystem;
import akka.actor.Extension;
import akka.actor.ExtensionIdProvider;
import akka.cluster.Cluster;
import akka.cluster.sharding.ClusterSharding;
import akka.cluster.sharding.ClusterShardingSettings;
import akka.cluster.sharding.ShardRegion;

/**
 * Starts Cluster Sharding for {@link AccountEntity} on a benchmark node, so that failover tests
 * have entities to work with. {@code accounts.conf} lists this class in {@code akka.extensions}.
 */
public final class AccountsExtension extends AbstractExtensionId<AccountsExtension.Region>
    implements ExtensionIdProvider {
  static final String REGION_PATH = "/system/sharding/account";
  private static final int SHARDS = 30;

  /** An empty extension instance, because only its creation has an effect. */
  public static final class Region implements Extension {
    private Region() {}
  }

  @Override
  public AccountsExtension lookup() {
    return this;
  }

  @Override
  public Region createExtension(ExtendedActorSystem system) {
    Cluster cluster = Cluster.get(system);
    Address self = cluster.selfAddress();
    String owner =
        "%s:%s#%s"
            .formatted(
                self.getHost().orElse(""),
                self.getPort().orElse(0),
                cluster.selfUniqueAddress().longUid());
    ClusterSharding sharding = ClusterSharding.get(system);
    ClusterShardingSettings settings = ClusterShardingSettings.create(system);
    sharding.start(
        "account",
        AccountEntity.props(owner),
        settings,
        new ShardRegion.HashCodeMessageExtractor(SHARDS) {
          @Override
          public String entityId(Object message) {
            return message.toString().substring(0, message.toString().indexOf(' '));
          }
        },
        sharding.defaultShardAllocationStrategy(settings),
        AccountEntity.STOP);
    return new Region();
  }
}
