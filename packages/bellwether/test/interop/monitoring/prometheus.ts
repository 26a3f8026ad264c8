import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findFreePorts } from '@bellwether/testbed';
import { poll } from '../poll.ts';
import { ServerProcess } from '../server-process.ts';
import { DEPLOY } from './queries.ts';

const READY_MS_MAX = 30_000;
const INTERVAL = '500ms';

export interface Sample {
  readonly metric: Readonly<Record<string, string>>;
  /** A time, and the value as text. */
  readonly value: readonly [number, string];
}

/** Prometheus itself, with the configuration that is shipped, but more often. */
export class Prometheus {
  readonly #address: string;
  readonly #process: ServerProcess;
  /** Seconds since 1970; undefined: now. */
  #moment: number | undefined;

  private constructor(address: string, process: ServerProcess) {
    this.#address = address;
    this.#process = process;
  }

  /** @param targets host:port of the nodes' ports for metrics */
  static async start(directory: string, targets: readonly string[]): Promise<Prometheus> {
    const [port] = await findFreePorts(1);
    const config = join(directory, 'prometheus.yaml');
    mkdirSync(directory, { recursive: true });
    copyFileSync(join(DEPLOY, 'alerts.yaml'), join(directory, 'alerts.yaml'));
    writeFileSync(config, configFor(targets));
    const address = `127.0.0.1:${port}`;
    const process = new ServerProcess([
      'prometheus',
      `--config.file=${config}`,
      `--storage.tsdb.path=${join(directory, 'data')}`,
      `--web.listen-address=${address}`,
    ]);
    await poll('Prometheus is ready', READY_MS_MAX, async () => {
      if (!process.isRunning) throw new Error(`Prometheus ended:\n${process.output}`);
      const response = await fetch(`http://${address}/-/ready`).catch(() => undefined);
      return response?.ok === true ? true : undefined;
    });
    return new Prometheus(address, process);
  }

  async query(text: string): Promise<readonly Sample[]> {
    const moment = this.#moment === undefined ? '' : `&time=${this.#moment}`;
    const { result } = (await this.#ask(`query?query=${encodeURIComponent(text)}${moment}`)) as {
      readonly result: readonly Sample[];
    };
    return result;
  }

  /** Waits until the query has a result; returns when that was, in seconds since 1970. */
  async holds(text: string): Promise<number> {
    return poll(text, READY_MS_MAX, async () => (await this.query(text))[0]?.value[0]);
  }

  /**
   * Evaluates all later queries at this moment, since Prometheus may scrape late while it is busy
   * with queries.
   */
  lookAt(moment: number): void {
    this.#moment = moment;
  }

  /** The rules that it could not evaluate, with its reason. */
  async badRules(): Promise<readonly string[]> {
    const { groups } = (await this.#ask('rules')) as {
      readonly groups: readonly {
        readonly rules: readonly {
          readonly name: string;
          readonly health: string;
          readonly lastError?: string;
        }[];
      }[];
    };
    return groups
      .flatMap(({ rules }) => rules)
      .filter(({ health }) => health !== 'ok')
      .map(({ name, lastError }) => `${name}: ${lastError}`);
  }

  async stop(): Promise<void> {
    await this.#process.end('SIGKILL');
  }

  async #ask(what: string): Promise<unknown> {
    const response = await fetch(`http://${this.#address}/api/v1/${what}`);
    const answer = (await response.json()) as { readonly data?: unknown; readonly error?: string };
    if (answer.error !== undefined) throw new Error(`${what}: ${answer.error}`);
    return answer.data;
  }
}

function configFor(targets: readonly string[]): string {
  const shipped = readFileSync(join(DEPLOY, 'prometheus.yaml'), 'utf8');
  const often = `scrape_interval: ${INTERVAL}\n  evaluation_interval: ${INTERVAL}`;
  return shipped
    .replace(/scrape_interval: .*/, often)
    .replace(/targets: .*/, `targets: [${targets.join(', ')}]`);
}
