import { randomUUID } from 'node:crypto';
import { chmodSync, mkdtempSync, renameSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseAllDocuments } from 'yaml';
import { CertificateAuthority, whyNoCertificates } from './certificate-authority.ts';
import type { Command } from './commands.ts';
import { removeDirectory } from './directories.ts';
import { onExit } from './leftovers.ts';
import { ManagedProcess } from './managed-process.ts';
import type { Network } from './network.ts';
import { poll } from './poll.ts';
import { findFreePorts } from './ports.ts';
import { isInstalled } from './requirements.ts';

const START_MS_MAX = 180_000;
const RBAC_KINDS = ['ServiceAccount', 'Role', 'RoleBinding'];

export function whyNoApiServer(): string | undefined {
  if (isInstalled('kube-apiserver') && isInstalled('etcd')) return whyNoCertificates();
  return 'kube-apiserver or etcd is not in the PATH (conda-forge: kubernetes-server, etcd)';
}

export interface ApiServerOptions {
  /** A host of a network, or this machine's address in it. Default: loopback. */
  readonly place?: { readonly network: Network; readonly host: number | 'clients' };
  /** Further flags of `kube-apiserver`. */
  readonly flags?: readonly string[];
}

/** What the kubelet gives a pod. */
export interface PodAccount {
  /** Has the files `token`, `ca.crt` and `namespace`. */
  readonly directory: string;
  /** The variables with which `witness: 'kubernetes'` finds the server and the directory. */
  readonly environment: Readonly<Record<string, string>>;
  /** Replaces the token, and revokes the old one. The server caches that for up to ten seconds. */
  rotate(): Promise<void>;
}

interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly spec?: { readonly template?: { readonly spec: { serviceAccountName?: string } } };
}

/** A real `kube-apiserver` with RBAC, and its etcd. */
export class ApiServer {
  readonly url: string;
  readonly authority = new CertificateAuthority();
  readonly adminToken = randomUUID();
  /** To kill or pause. After a new start, call `untilReady`. */
  readonly process: ManagedProcess;
  readonly #etcd: ManagedProcess;
  readonly #directory = mkdtempSync(join(tmpdir(), 'bellwether-api-server-'));
  readonly #cleanUp = onExit(() => removeDirectory(this.#directory));

  private constructor({ place, flags = [] }: ApiServerOptions, ports: readonly number[]) {
    const address = place?.network.addressOf(place.host) ?? '127.0.0.1';
    const [clientUrl, peerUrl] = ports.slice(1).map((port) => `http://127.0.0.1:${port}`);
    const managed = (...command: Command): ManagedProcess =>
      new ManagedProcess(
        typeof place?.host === 'number' ? place.network.commandOn(place.host, command) : command,
        { name: command[0], environment: { NO_PROXY: '*' } },
      );
    chmodSync(this.#directory, 0o755);
    this.url = `https://${address}:${ports[0]}`;
    const { key, cert } = this.authority.issue([address]);
    const [keyFile, certificateFile] = [this.#file('key.pem', key), this.#file('cert.pem', cert)];
    this.#etcd = managed(
      'etcd',
      `--data-dir=${join(this.#directory, 'etcd')}`,
      '--unsafe-no-fsync',
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${peerUrl}`,
    );
    this.process = managed(
      'kube-apiserver',
      `--etcd-servers=${clientUrl}`,
      `--bind-address=${address}`,
      `--advertise-address=${address}`,
      `--secure-port=${ports[0]}`,
      '--endpoint-reconciler-type=none',
      '--authorization-mode=RBAC',
      `--tls-cert-file=${certificateFile}`,
      `--tls-private-key-file=${keyFile}`,
      `--token-auth-file=${this.#file('tokens', `${this.adminToken},admin,1,system:masters\n`)}`,
      `--service-account-issuer=${this.url}`,
      `--service-account-key-file=${certificateFile}`,
      `--service-account-signing-key-file=${keyFile}`,
      '--service-cluster-ip-range=198.19.0.0/24',
      ...flags,
    );
  }

  static async start(options: ApiServerOptions = {}): Promise<ApiServer> {
    const server = new ApiServer(options, await findFreePorts(3));
    server.#etcd.start();
    server.process.start();
    await server.untilReady().catch(async (error: unknown) => {
      await server.destroy();
      throw error;
    });
    return server;
  }

  async untilReady(): Promise<void> {
    const probe = (): Promise<string | undefined> => {
      this.#etcd.assertRunning();
      this.process.assertRunning();
      return this.ask('GET', '/readyz').catch(() => undefined);
    };
    await poll('the API server is ready', START_MS_MAX, probe, 200);
  }

  async destroy(): Promise<void> {
    await Promise.all([this.process.kill(), this.#etcd.kill()]);
    this.#cleanUp();
  }

  /** Asks as an administrator. @throws with the status and the answer, unless it succeeds */
  async ask(method: string, path: string, body?: object): Promise<string> {
    const bytes = Buffer.from(body === undefined ? '' : JSON.stringify(body));
    const headers = {
      authorization: `Bearer ${this.adminToken}`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
      'content-length': bytes.length,
    };
    const options = { method, headers, ca: this.authority.certificate };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(`${this.url}${path}`, options, resolve).on('error', reject).end(bytes);
    });
    const answer = await text(response);
    if (response.statusCode! >= 300) throw new Error(`${response.statusCode} ${path}: ${answer}`);
    return answer;
  }

  /**
   * Creates a namespace with the accounts and roles of these manifests, and validates their other
   * objects. Returns the account of their Deployment or StatefulSet.
   */
  async install(namespace: string, manifests: string): Promise<PodAccount> {
    const objects = parseAllDocuments(manifests).flatMap(
      (it) => (it.toJS() as Manifest | null) ?? [],
    );
    await this.ask('POST', '/api/v1/namespaces', { metadata: { name: namespace } });
    for (const object of objects) {
      const { apiVersion, kind } = object;
      const api = apiVersion === 'v1' ? '/api/v1' : `/apis/${apiVersion}`;
      const resource = `${kind.toLowerCase().replace(/y$/, 'ie')}s`;
      const query = `fieldValidation=Strict${RBAC_KINDS.includes(kind) ? '' : '&dryRun=All'}`;
      const scope = kind.startsWith('ValidatingAdmission') ? '' : `/namespaces/${namespace}`;
      await this.ask('POST', `${api}${scope}/${resource}?${query}`, object);
    }
    const pod = objects.find(({ apiVersion }) => apiVersion === 'apps/v1')?.spec?.template?.spec;
    return this.#mount(namespace, pod?.serviceAccountName ?? 'default');
  }

  async #mount(namespace: string, account: string): Promise<PodAccount> {
    const directory = mkdtempSync(join(this.#directory, 'account-'));
    const path = `/api/v1/namespaces/${namespace}`;
    chmodSync(directory, 0o755);
    writeFileSync(join(directory, 'namespace'), namespace);
    writeFileSync(join(directory, 'ca.crt'), this.authority.certificate);
    let serial = 0;
    // A token is valid for ten minutes at least, or until the object that it is bound to is deleted.
    const rotate = async (): Promise<void> => {
      const name = `token-${(serial += 1)}`;
      await this.ask('POST', `${path}/secrets`, { metadata: { name } });
      const spec = { boundObjectRef: { apiVersion: 'v1', kind: 'Secret', name } };
      const answer = await this.ask('POST', `${path}/serviceaccounts/${account}/token`, { spec });
      const { status } = JSON.parse(answer) as { status: { token: string } };
      writeFileSync(join(directory, name), status.token);
      renameSync(join(directory, name), join(directory, 'token'));
      if (serial > 1) await this.ask('DELETE', `${path}/secrets/token-${serial - 1}`);
    };
    await rotate();
    const { hostname, port } = new URL(this.url);
    const environment = {
      KUBERNETES_SERVICE_HOST: hostname,
      KUBERNETES_SERVICE_PORT: port,
      BELLWETHER_SERVICE_ACCOUNT_DIR: directory,
    };
    return { directory, environment, rotate };
  }

  #file(name: string, content: string): string {
    const path = join(this.#directory, name);
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  }
}

export const leasePath = (namespace: string, name: string): string =>
  `/apis/coordination.k8s.io/v1/namespaces/${namespace}/leases/${name}`;
