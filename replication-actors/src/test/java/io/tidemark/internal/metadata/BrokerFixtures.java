package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerRegistered;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.version.BuildVersion;
import java.util.List;
import java.util.UUID;

/** Creates the registrations and metadata of brokers that have no ports for clients. */
public final class BrokerFixtures {
  private static final int NO_PORT = 0;
  private static final String NO_RACK = "";
  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  private BrokerFixtures() {}

  /** Returns a broker that is not shutting down, and whose broker epoch equals its ID. */
  public static RegisteredBroker brokerInRack(int id, String rack, boolean fenced) {
    return broker(
        id,
        /* epoch= */ id,
        new UUID(id, 1),
        new UUID(id, 0),
        "h:1",
        NO_PORT,
        rack,
        MAX_MESSAGE_BYTES,
        fenced,
        /* shuttingDown= */ false,
        /* interrupted= */ false,
        /* expired= */ false);
  }

  public static RegisteredBroker broker(
      int id,
      long epoch,
      UUID incarnation,
      UUID directoryId,
      String address,
      int livenessPort,
      String rack,
      int maxMessageBytes,
      boolean fenced,
      boolean shuttingDown,
      boolean interrupted,
      boolean expired) {
    return new RegisteredBroker(
        id,
        epoch,
        incarnation,
        directoryId,
        address,
        livenessPort,
        rack,
        maxMessageBytes,
        fenced,
        shuttingDown,
        interrupted,
        expired,
        /* kafkaAddress= */ "",
        /* clientPort= */ 0,
        /* revoked= */ false,
        /* expiredWhileFenced= */ false,
        /* started= */ false);
  }

  /** Returns the request of a broker that has lost no data, and knows no cluster ID yet. */
  public static RegisterBroker registration(
      int id, UUID incarnation, UUID directoryId, String address) {
    return registration(
        id,
        incarnation,
        directoryId,
        /* clusterId= */ null,
        address,
        NO_PORT,
        NO_RACK,
        MAX_MESSAGE_BYTES,
        /* clean= */ true,
        /* lost= */ List.of());
  }

  public static RegisterBroker registration(
      int id,
      UUID incarnation,
      UUID directoryId,
      UUID clusterId,
      String address,
      int livenessPort,
      String rack,
      int maxMessageBytes,
      boolean clean,
      List<PartitionId> lost) {
    return new RegisterBroker(
        id,
        incarnation,
        directoryId,
        clusterId,
        address,
        livenessPort,
        rack,
        maxMessageBytes,
        clean,
        lost,
        /* kafkaAddress= */ "",
        /* clientPort= */ 0,
        /* withoutStorage= */ false,
        /* metadataOffset= */ Long.MAX_VALUE,
        BuildVersion.CURRENT.version(),
        BuildVersion.CURRENT.minLevel(),
        BuildVersion.CURRENT.maxLevel(),
        RestoreOrder.NONE,
        /* withoutServices= */ false);
  }

  /** Returns the metadata record that registers a broker without a rack. */
  public static BrokerRegistered registrationRecord(
      int id, UUID incarnation, UUID directoryId, String address) {
    return registrationRecord(
        id, incarnation, directoryId, address, NO_PORT, NO_RACK, MAX_MESSAGE_BYTES);
  }

  public static BrokerRegistered registrationRecord(
      int id,
      UUID incarnation,
      UUID directoryId,
      String address,
      int livenessPort,
      String rack,
      int maxMessageBytes) {
    return new BrokerRegistered(
        id,
        incarnation,
        directoryId,
        address,
        livenessPort,
        rack,
        maxMessageBytes,
        /* kafkaAddress= */ "",
        /* clientPort= */ 0,
        /* version= */ "",
        /* minLevel= */ 0,
        /* maxLevel= */ 0);
  }

  public static RegisterBroker withoutStorage(RegisterBroker registration) {
    return copyWith(registration, true, registration.buildVersion(), registration.restore());
  }

  public static RegisterBroker withBuild(BuildVersion build, RegisterBroker registration) {
    return copyWith(registration, registration.withoutStorage(), build, registration.restore());
  }

  public static RegisterBroker withRestoreOrder(RestoreOrder order, RegisterBroker registration) {
    return copyWith(
        registration, registration.withoutStorage(), registration.buildVersion(), order);
  }

  private static RegisterBroker copyWith(
      RegisterBroker registration, boolean withoutStorage, BuildVersion build, RestoreOrder order) {
    return new RegisterBroker(
        registration.brokerId(),
        registration.incarnation(),
        registration.directoryId(),
        registration.clusterId(),
        registration.address(),
        registration.livenessPort(),
        registration.rack(),
        registration.maxMessageBytes(),
        registration.clean(),
        registration.lost(),
        /* kafkaAddress= */ "",
        /* clientPort= */ 0,
        withoutStorage,
        registration.metadataOffset(),
        build.version(),
        build.minLevel(),
        build.maxLevel(),
        order,
        /* withoutServices= */ false);
  }
}
