/** Runs real nodes in separate networks, and injects link, disk, thread and clock faults. */
export {
  CertificateAuthority,
  whyNoCertificates,
  type Certified,
  type CertificateTerms,
} from './certificate-authority.ts';
export { BUILT_COMMAND } from './built-command.ts';
export { runLater, type Command } from './commands.ts';
export { CpuQuota, whyNoCpuQuotas } from './cpu-quota.ts';
export { whyNoDelays, type Delay } from './delay-line.ts';
export { FailingDisk, whyNoFailingDisks } from './failing-disk.ts';
export { followFakeTimers } from './fake-time.ts';
export { askFourLetterWord, askMode, FOUR_LETTER_TIMEOUT_MS } from './four-letter-word.ts';
export { bothWays, type Loss, type Place } from './loss.ts';
export { whyNoLoopbackAliases } from './loopback.ts';
export {
  BIND_ANY,
  commandOnMachine,
  DOCKER_BRIDGE,
  MACHINE_SETUPS,
  type MachineSetup,
} from './machine.ts';
export { MemoryCap, whyNoMemoryCaps } from './memory-cap.ts';
export { NameServer } from './name-server.ts';
export { Network, type Heal, type Slowness } from './network.ts';
export { NodeFaults, type NodeFault } from './node-faults.ts';
export {
  isInstalled,
  titled,
  whyNoFileModes,
  whyNoLinux,
  whyNoNetworks,
  whyNoPosix,
  whyNoShell,
  whyNoSymlinks,
} from './requirements.ts';
export { SlowDisk, whyNoSlowDisks } from './slow-disk.ts';
export { SmallDisk, whyNoMounts } from './small-disk.ts';
export { WallClocks, whyNoWallClocks } from './wall-clocks.ts';
export {
  consensusProcess,
  isAlive,
  isFrozen,
  killNode,
  nodeProcesses,
  signalNode,
  signalProcess,
} from './node-processes.ts';
export { Partner, whyNoCurator, whyNoKazoo } from './partner.ts';
export { findFreePortBlock, findFreePorts, findFreePortsFrom } from './ports.ts';
export { TlsFront } from './tls-front.ts';
export { Ensemble, type EnsembleOptions } from './ensemble.ts';
export {
  findPortsInARow,
  layOutEnsemble,
  PORTS_PER_SERVER,
  type ServerPlace,
} from './ensemble-layout.ts';
export { removeDirectory, removeInUse, wipeData } from './directories.ts';
export { ManagedProcess, type Signal } from './managed-process.ts';
export { poll } from './poll.ts';
export { type Operation, PlainSqlite, RandomSql, summaryOf } from './random-sql.ts';
export { watchResources } from './resources.ts';
export { Replica } from './replica.ts';
export { withReplicas, type Member, type MemberPlace, type ReplicaSet } from './replica-set.ts';
export { runToEnd, ServerProcess, type CommandResult } from './server-process.ts';
export { ServerSet } from './server-set.ts';
export { TestServer, type TreeDigest } from './test-server.ts';
export { CertificateFiles, OPERATOR_SUBJECT } from './certificate-files.ts';
export { Deployment, FREQUENT_SNAPSHOTS } from './deployment.ts';
export {
  BARE,
  describeEnvironment,
  environmentWith,
  PRODUCTION,
  TRAIT_NAMES,
  TRAITS,
  whyNot,
  type Environment,
  type Trait,
} from './environment.ts';
export {
  commandOf,
  findInstalledPackage,
  installCommit,
  installPackage,
  type InstalledPackage,
} from './installed-package.ts';
export { ApiServer, leasePath, whyNoApiServer, type PodAccount } from './api-server.ts';
export { PostgresServer, whyNoPostgres, type PostgresLogin } from './postgres-server.ts';
export { stopUnderTraffic } from './http-traffic.ts';
export { installFromNpm, installOnce, runIn, type NpmProject } from './third-party.ts';
export { unprivileged, UNPRIVILEGED_ID } from './users.ts';
