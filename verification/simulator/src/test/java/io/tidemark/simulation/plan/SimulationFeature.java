package io.tidemark.simulation.plan;

/**
 * An optional ingredient of a simulation run: a workload, a cluster setting or a family of faults.
 * Runs combine several of them ({@link WorkloadAndFaultMix}), to find bugs in the interaction of
 * features.
 */
public enum SimulationFeature {
  /** Producers and readers of plain topics. */
  RECORDS,
  /** A topic is deleted and created again under its clients: {@code RecreatedTopicWorkload}. */
  RECREATED_TOPIC,
  /** An operator's changes are delayed and repeated: {@code RepeatedChangesWorkload}. */
  REPEATED_CHANGES,
  /** Members of a group that copy records in transactions. */
  TRANSACTIONS,
  /** Callers of replicated state machines. */
  MACHINES,
  /**
   * State machines that appear in lists, and whose failed timers an operator retries or discards.
   */
  LISTS,
  /** Entities on the replicated journal. */
  JOURNAL,
  /** Each node holds a lease for running entities, and clock rates differ by up to 4 %. */
  LEASES,
  /** An operator deploys two builds and raises the feature level. */
  UPGRADES,
  /** Two releases of the state machines' code are deployed and rolled back. */
  RELEASES,

  /** The clients' topics are compacted. With {@link #ARCHIVE}, only some of them are. */
  COMPACTION,
  /** The nodes upload their logs to an object store that is sometimes slow or fails. */
  ARCHIVE,
  /** The controller takes backups. Then another cluster restores one, and goes on. */
  BACKUP,

  /** Rare things: wiped and full disks, damaged messages, unclean elections, rogue clients. */
  ODD,
  /** The clients' topics allow unclean elections, and many faults lead to one. */
  UNCLEAN,
  /** Many faults strike at the worst moment. */
  AIMED,
  /** Most faults are an operator's requests at the worst moments; see {@code SimulatedOperator}. */
  REASSIGNMENTS,
  /** Only faults that stop or delay a broker's messages, often for a long time. */
  SILENCE,
  /** Nodes come and go, and an operator forces a recovery: {@code NodeLifecycleFaults}. */
  OPERATIONS,
  /**
   * An unrelated or cloned cluster runs on the same network and object store: {@code
   * SecondCluster}.
   */
  SECOND_CLUSTER,
  /** With operations: the cluster begins as one node, also after a restore. */
  GROWTH,
  /** The default timeouts, and a fault that never ends: {@code PermanentFault}. */
  ENDLESS,
  /** One fault at a time, which must not shut down a healthy node: {@code LinkFaults}. */
  LINKS,
  /**
   * The default settings and one disk fault or pause, with limits on write latency: {@code
   * DegradedDiskScenario}.
   */
  DISKS,
  /** Three nodes with the topics of the workloads, but no clients: a test says what happens. */
  SCRIPTED
}
