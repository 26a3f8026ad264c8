import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ApiServer, type Network } from '@bellwether/testbed';
import { ServerProcess } from '../interop/server-process.ts';
import { type Ended, runTool } from './tools.ts';

export const NAMESPACE = 'proof';
export const IN_NAMESPACE = `/api/v1/namespaces/${NAMESPACE}`;
const HOST = 1;
const CONTROLLERS =
  'statefulset,deployment,replicaset,job,disruption,garbagecollector,serviceaccount,persistentvolume-binder,pvc-protection';
/** The zone of each machine: pods that ignore zones would meet in the first. */
const MACHINES = ['a', 'a', 'a', 'a', 'b', 'c'];
const DISKS = 16;

/** Kubernetes' own API server, controllers and scheduler, on the first host of a network. Its machines are only objects. */
export class ControlPlane {
  readonly #network: Network;
  readonly #directory: string;
  readonly #processes: ServerProcess[] = [];
  readonly #server: ApiServer;
  readonly #kubeconfig: string;
  readonly #login: string;

  private constructor(server: ApiServer, network: Network, directory: string) {
    this.#network = network;
    this.#directory = directory;
    this.#server = server;
    this.#kubeconfig = this.#writeKubeconfig('kubeconfig');
    this.#login = `--kubeconfig=${this.#kubeconfig}`;
  }

  static async create(network: Network, directory: string): Promise<ControlPlane> {
    const flags = [
      '--feature-gates=PodTopologyLabelsAdmission=true',
      '--disable-admission-plugins=TaintNodesByCondition',
    ];
    const server = await ApiServer.start({ place: { network, host: HOST }, flags });
    return new ControlPlane(server, network, directory);
  }

  async start(): Promise<void> {
    const alone = ['--leader-elect=false', '--secure-port=0'];
    const plugins = `--flex-volume-plugin-dir=${join(this.#directory, 'plugins')}`;
    // Admission policies see the name that it has in a real cluster.
    const user = { as: 'system:kube-controller-manager', 'as-groups': ['system:masters'] };
    const own = `--kubeconfig=${this.#writeKubeconfig('controllers', user)}`;
    this.#run('kube-controller-manager', own, ...alone, plugins, `--controllers=${CONTROLLERS}`);
    this.#run('kube-scheduler', this.#login, ...alone);
    await this.#furnish();
  }

  async stop(): Promise<void> {
    await Promise.all(this.#processes.map((one) => one.end('SIGKILL')));
    await this.#server.destroy();
  }

  helm(...args: readonly string[]): Promise<Ended> {
    return runTool(['helm', this.#login, ...args]);
  }

  kubectl(...args: readonly string[]): Promise<Ended> {
    return runTool(['kubectl', this.#login, ...args]);
  }

  /** Runs commands of the manual in a directory, and stops at the first that fails. */
  shell(script: string, directory: string): Promise<Ended> {
    const place = [`--chdir=${directory}`, `KUBECONFIG=${this.#kubeconfig}`];
    return runTool(['env', ...place, 'bash', '-e', '-o', 'pipefail', '-c', script]);
  }

  async list<T>(kind: 'pods' | 'services' | 'secrets'): Promise<readonly T[]> {
    return (JSON.parse(await this.ask('GET', `${IN_NAMESPACE}/${kind}`)) as { items: T[] }).items;
  }

  /** @throws with the status and the answer, unless it succeeds */
  ask(method: string, path: string, body?: object): Promise<string> {
    return this.#server.ask(method, path, body);
  }

  /** A namespace with the strictest rules for pods, machines and disks. */
  async #furnish(): Promise<void> {
    const rules = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await this.ask('POST', '/api/v1/namespaces', { metadata: { name: NAMESPACE, labels: rules } });
    for (const [at, zone] of MACHINES.entries()) {
      const name = `machine-${at}`;
      const labels = { 'kubernetes.io/hostname': name, 'topology.kubernetes.io/zone': zone };
      const status = { capacity: { cpu: '8', memory: '32Gi', pods: '110' } };
      await this.ask('POST', '/api/v1/nodes', { metadata: { name, labels }, status });
    }
    for (let at = 0; at < DISKS; at++) {
      const name = `disk-${at}`;
      const hostPath = { path: join(this.#directory, name) };
      const spec = { capacity: { storage: '8Gi' }, accessModes: ['ReadWriteOnce'], hostPath };
      await this.ask('POST', '/api/v1/persistentvolumes', { metadata: { name }, spec });
    }
  }

  #writeKubeconfig(file: string, user?: object): string {
    const server = this.#server;
    const authority = this.#file('ca.pem', server.authority.certificate);
    const name = 'proof';
    const config = {
      clusters: [{ name, cluster: { server: server.url, 'certificate-authority': authority } }],
      users: [{ name, user: { token: server.adminToken, ...user } }],
      contexts: [{ name, context: { cluster: name, user: name, namespace: NAMESPACE } }],
      'current-context': name,
    };
    return this.#file(file, JSON.stringify(config));
  }

  #run(...command: readonly [string, ...string[]]): void {
    this.#processes.push(new ServerProcess(this.#network.commandOn(HOST, command)));
  }

  #file(name: string, content: string): string {
    const path = join(this.#directory, name);
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  }
}
