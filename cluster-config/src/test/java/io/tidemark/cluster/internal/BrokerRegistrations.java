package io.tidemark.cluster.internal;

import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerRegistered;
import java.util.UUID;

/** Creates metadata records for tests in which only a broker's identity and address matter. */
public final class BrokerRegistrations {
  private BrokerRegistrations() {}

  public static BrokerRegistered of(int brokerId, UUID incarnation, String address) {
    return new BrokerRegistered(
        brokerId,
        incarnation,
        /* directoryId= */ incarnation,
        address,
        /* livenessPort= */ 0,
        /* rack= */ "",
        /* maxMessageBytes= */ 1,
        /* kafkaAddress= */ "",
        /* clientPort= */ 0,
        /* version= */ "",
        /* minLevel= */ 0,
        /* maxLevel= */ 0);
  }
}
