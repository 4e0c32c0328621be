package io.tidemark.internal.metadata;

import io.tidemark.internal.protocol.PartitionId;
import io.tidemark.internal.protocol.controller.ControllerRequest.RegisterBroker;
import io.tidemark.internal.protocol.metadata.MetadataRecord.BrokerRegistered;
import io.tidemark.internal.protocol.metadata.RestoreOrder;
import io.tidemark.internal.version.BuildVersion;
import java.util.List;
import java.util.UUID;

/** Brokers without ports for clients. */
public final class BrokerFixtures {
  private BrokerFixtures() {}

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
        "",
        0,
        false,
        false);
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
        "",
        0,
        false,
        Long.MAX_VALUE,
        BuildVersion.CURRENT.version(),
        BuildVersion.CURRENT.minLevel(),
        BuildVersion.CURRENT.maxLevel(),
        RestoreOrder.NONE);
  }

  public static BrokerRegistered registered(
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
        "",
        0,
        "",
        0,
        0);
  }

  public static RegisterBroker withoutStorage(RegisterBroker r) {
    return changed(r, true, r.build(), r.restore());
  }

  public static RegisterBroker running(BuildVersion build, RegisterBroker r) {
    return changed(r, r.withoutStorage(), build, r.restore());
  }

  public static RegisterBroker ordering(RestoreOrder order, RegisterBroker r) {
    return changed(r, r.withoutStorage(), r.build(), order);
  }

  private static RegisterBroker changed(
      RegisterBroker r, boolean withoutStorage, BuildVersion build, RestoreOrder order) {
    return new RegisterBroker(
        r.brokerId(),
        r.incarnation(),
        r.directoryId(),
        r.clusterId(),
        r.address(),
        r.livenessPort(),
        r.rack(),
        r.maxMessageBytes(),
        r.clean(),
        r.lost(),
        "",
        0,
        withoutStorage,
        r.metadataOffset(),
        build.version(),
        build.minLevel(),
        build.maxLevel(),
        order);
  }
}
