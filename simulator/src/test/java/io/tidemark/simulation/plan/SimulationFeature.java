package io.tidemark.simulation.plan;

/** One thing that a run has or lacks: a workload, a setting, or a family of faults. */
public enum SimulationFeature {
  /** Producers and readers of plain topics. */
  RECORDS,
  /** Members of a group that copy records in transactions. */
  TRANSACTIONS,
  /** Callers of replicated state machines. */
  MACHINES,
  /** Machines that send messages, call the outside and are in lists. */
  TRANSFERS,
  /** Entities on the replicated journal. */
  JOURNAL,
  /** Each process runs entities, and holds a lease. Clocks differ by as much as they may. */
  LEASES,
  /** An operator deploys two builds and raises the feature level. */
  UPGRADES,
  /** The application with the machines has two {@code MachineReleaseWorkload}. */
  RELEASES,

  /** The clients' topics are compacted, unless they are tiered. */
  COMPACTION,
  /** The nodes have a store that delays and fails. */
  ARCHIVE,
  /** The controller takes backups. Then another cluster restores one, and goes on. */
  BACKUP,

  /** Rare things: wiped and full disks, damaged messages, unclean elections, rogue clients. */
  ODD,
  /** The clients' topics allow unclean elections, and many faults lead to one. */
  UNCLEAN,
  /** Many faults strike at the worst moment. */
  AIMED,
  /** Only faults that make a broker silent or late, and long ones. */
  SILENCE,
  /** Nodes come and go, and an operator forces a recovery: {@code NodeLifecycleFaults}. */
  OPERATIONS,
  /** A stranger or a copy runs on the same network and store: {@code SecondCluster}. */
  SECOND_CLUSTER,
  /** With operations: the cluster begins as one node, also after a restore. */
  GROWTH,
  /** The default time-outs, and a fault that stays: {@code PermanentFault}. */
  ENDLESS,
  /** {@code LinkFaults} brings one fault at a time, and judges it. */
  LINKS,
  /** The default settings, and one fault that {@code DegradedDiskScenario} brings and judges. */
  DISKS,
  /** Three nodes with the topics of the workloads, but no clients: a test says what happens. */
  SCRIPTED
}
