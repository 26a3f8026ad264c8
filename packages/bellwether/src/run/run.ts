/* Assembles one supervisor, and runs it until it is stopped. */
import type { Given, KeyMaterial } from '@bellwether/basics';
import { isClusterError } from '@bellwether/cluster';
import { keepThreadsSmall } from '@bellwether/cluster/internal';
import { joinCluster, type JoinOptions, type ProgramReport } from '../app/index.ts';
import { EXIT_DONE, EXIT_FATAL, EXIT_USAGE } from '../common/exit-codes.ts';
import type { Logger } from '../common/log/logger.ts';
import { ignoreClosedOutput } from '../common/stop-signals.ts';
import { UserError } from '../common/user-error.ts';
import { createAdminPort, dashboardAccess } from './admin-port.ts';
import { Balancers } from './balancers.ts';
import { clusterLog, inRunTerms } from './cluster-log.ts';
import { checkFolders, ProgramData } from './data/program-data.ts';
import { listenOn, PublicPorts } from './forward/public-ports.ts';
import { Router } from './forward/router.ts';
import { Forwarding } from './forwarding.ts';
import { sessionMsOf } from './limits.ts';
import { warningOfCommand } from './process/command.ts';
import { killOrphans } from './process/orphans.ts';
import { JOINING, reportOf } from './report.ts';
import type { RunSettings } from './settings.ts';
import { holderAmong, type Metadata, type RunApp } from './shared-state.ts';
import { handleSignals } from './signals.ts';
import { Supervisor } from './supervisor.ts';

export class Run {
  readonly #settings: RunSettings;
  readonly #log: Logger;
  readonly #router: Router;
  readonly #ports: PublicPorts;
  readonly #balancers = new Balancers();
  readonly #stopped = new AbortController();
  readonly #forced = new AbortController();
  #joined: { readonly app: RunApp; readonly supervisor: Supervisor } | undefined;
  #data: ProgramData | undefined;
  #announced: string | undefined;
  #renewal: Given<KeyMaterial> | undefined;
  #isFatal = false;

  constructor(settings: RunSettings, log: Logger) {
    this.#settings = settings;
    this.#log = log;
    this.#router = new Router(settings, log);
    this.#ports = new PublicPorts(settings, this.#router, this.#log);
  }

  /** Resolves with the exit code. @throws UserError */
  async untilStopped(onJoined?: () => void): Promise<number> {
    const { command, cluster, data, drainTimeoutMs } = this.#settings;
    if (data !== undefined) keepThreadsSmall();
    ignoreClosedOutput();
    handleSignals({
      onStop: (type, signal) => this.stop(type, signal),
      onOther: (signal) => this.#joined?.supervisor.forward(signal),
    });
    const warning = warningOfCommand(command);
    if (warning !== undefined) this.#log.warn(warning);
    if (cluster.discovery === undefined)
      this.#log.info('the program runs alone, without failover: BELLWETHER_DISCOVERY is not set');
    if (cluster.discovery === undefined && data !== undefined)
      this.#log.warn(
        'the folders of --data are neither replicated nor backed up while it runs alone',
      );
    const pids = await killOrphans();
    if (pids.length > 0)
      this.#log.event('orphansKilled', 'killed a program that had lost its supervisor', { pids });
    await this.#listen();
    const app = await this.#join();
    onJoined?.();
    const exitCode = app === undefined ? EXIT_DONE : await this.#supervise(app);
    const replicas = this.#joined?.supervisor.replicas ?? [];
    if (replicas.some((it) => !it.isLeaving))
      await this.#balancers.untilInformed(this.#forced.signal);
    this.#router.stopWaiting('this replica is stopping');
    await this.#ports.close(drainTimeoutMs, this.#forced.signal);
    await this.#data?.close(this.#forced.signal);
    await app?.close();
    return this.#isFatal ? EXIT_FATAL : exitCode;
  }

  /** Certificates that arrive during the join are used after it. */
  renewCertificates(material: Given<KeyMaterial>): void {
    this.#renewal = material;
    if (this.#joined === undefined) return;
    this.#joined.app.renewCertificates(material);
    this.#log.event('certificatesRenewed', 'the certificates were renewed');
  }

  stop(type: 'stop' | 'force', because: string): void {
    this.#log.event('stopping', type === 'stop' ? 'stopping' : 'stopping at once', { because });
    this.#balancers.onStopping();
    (type === 'stop' ? this.#stopped : this.#forced).abort();
    this.#joined?.supervisor.stop(type);
  }

  async #listen(): Promise<void> {
    const { admin } = this.#settings;
    await this.#ports.listen();
    if (admin === undefined) return;
    const current = () =>
      this.#joined && {
        ...this.#joined,
        isActive: this.#joined.supervisor.own.stage === 'running',
      };
    await listenOn(createAdminPort(current, this.#balancers), admin, '--admin', this.#log);
  }

  /** Undefined if a signal has ended the wait. */
  async #join(): Promise<RunApp | undefined> {
    const { cluster, leaseMs, admin, data } = this.#settings;
    if (data && cluster.discovery) checkFolders(this.#settings);
    const password = process.env['BELLWETHER_DASHBOARD_PASSWORD'];
    const options: JoinOptions<Metadata | undefined> = {
      ...cluster,
      dataDir: cluster.dataDir ?? (process.env['BELLWETHER_DATA_DIR']?.trim() || ':memory:'),
      leaseMs,
      sessionTimeoutMs: sessionMsOf({ leaseMs }),
      dashboard: admin && dashboardAccess(password),
      report: () => this.#report(),
      log: clusterLog(this.#log),
      closeOnSignals: false,
      signal: this.#stopped.signal,
    };
    try {
      const app = await joinCluster(options);
      if (!this.#stopped.signal.aborted) return app;
      await app.close();
    } catch (error) {
      if (!isClusterError(error)) throw error;
      if (error.code === 'BAD_OPTIONS') throw new UserError(inRunTerms(error.message), EXIT_USAGE);
      // A message that names the option, or has a second sentence, gives its own advice.
      const needsAdvice = error.code === 'DATA_DIR_FAILED' && !/dataDir|\. /.test(error.message);
      const hint = needsAdvice ? '. Choose another directory with --state-dir' : '';
      if (error.code !== 'ABORTED') throw new UserError(inRunTerms(error.message) + hint);
    }
    return undefined;
  }

  #supervise(app: RunApp): Promise<number> {
    const [settings, log] = [this.#settings, this.#log];
    const listener = settings.cluster.discovery && app.listen((it) => forwarding.accept(it));
    const onChange = (): void => {
      forwarding.update();
      this.#announce(supervisor);
    };
    const address = listener ? listener.address : undefined;
    const data = listener && settings.data ? new ProgramData(app, settings, log) : undefined;
    const supervisor = new Supervisor({ app, settings, log, data, address, onChange });
    const forwarding = new Forwarding(app, this.#router, supervisor, this.#ports.budget);
    this.#joined = { app, supervisor };
    this.#data = data;
    if (this.#renewal !== undefined) this.renewCertificates(this.#renewal);
    // Only a restart repairs a replica whose node has stopped.
    const onFatal = (reason: string): void => {
      this.#isFatal = true;
      this.stop('force', reason);
    };
    app.on('error', (error, source) => {
      if (app.failure === undefined) return log.warn(inRunTerms(error.message));
      log.error(`${source} failed`, { error });
      onFatal('this replica cannot continue');
    });
    const onClose = (): void => onFatal('this replica has left its cluster');
    app.once('close', onClose);
    supervisor.start();
    data
      ?.open(() => supervisor.onData())
      .catch((error: unknown) => {
        log.error("the program's data cannot be opened", { error });
        onFatal('this replica cannot continue');
      });
    return supervisor.exited.finally(() => app.off('close', onClose));
  }

  /** A standby's log says where its clients go. */
  #announce({ replicas, own }: Supervisor): void {
    const holder = holderAmong(replicas);
    const place = holder?.stage === 'running' ? holder.id : undefined;
    if (place !== this.#announced && place !== undefined && place !== own.id)
      this.#log.event(
        'programElsewhere',
        `the program runs on ${holder!.name}, and this replica forwards to it`,
      );
    this.#announced = place;
  }

  #report(): ProgramReport {
    if (this.#joined === undefined) return JOINING;
    const { own, replicas, record, isConnected } = this.#joined.supervisor;
    const { counts, waiting } = this.#router;
    const traffic = { ...counts, waiting, clients: this.#ports.clients };
    const listed = this.#settings.listedReplicas;
    const [data, nowMs] = [this.#data, Date.now()];
    return reportOf({ own, listed, replicas, record, isConnected, traffic, data, nowMs });
  }
}
