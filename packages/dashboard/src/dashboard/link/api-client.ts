import type { ClusterLink } from './cluster-link.ts';
import type { Who } from './messages.ts';
import { Store } from './store.ts';

/** An error response from a node. */
class ApiError extends Error {}

type Values = Readonly<Record<string, string | number>>;

/** Calls the connected node's HTTP API as the logged-in user, for the selected group. */
export class ApiClient {
  readonly #link: ClusterLink;
  /** The password is kept only here, in memory. */
  #authorization: string | undefined;
  /** The user's identity; undefined until it has been loaded. */
  readonly who = new Store<Who | undefined>(undefined);

  constructor(link: ClusterLink) {
    this.#link = link;
  }

  async get<Answer>(name: string, values: Values = {}): Promise<Answer> {
    const response = await this.#fetch(this.#url(name, values), {});
    return (await response.json()) as Answer;
  }

  async bytes(name: string, values: Values): Promise<Uint8Array<ArrayBuffer>> {
    const response = await this.#fetch(this.#url(name, values), {});
    return new Uint8Array(await response.arrayBuffer());
  }

  /** @param address the node to call, if not the connected one */
  async change<Answer>(name: string, body: object, address?: string): Promise<Answer> {
    const response = await this.#fetch(this.#url(name, {}, address), {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', 'X-Bellwether-Change': 'yes' },
      body: JSON.stringify(body),
    });
    return (await response.json()) as Answer;
  }

  async logIn(user: string, password: string): Promise<void> {
    const before = this.#authorization;
    const bytes = new TextEncoder().encode(`${user}:${password}`);
    this.#authorization = `Basic ${btoa(String.fromCharCode(...bytes))}`;
    try {
      await this.loadIdentity();
    } catch (error) {
      this.#authorization = before;
      throw error;
    }
  }

  async logOut(): Promise<void> {
    this.#authorization = undefined;
    await this.loadIdentity();
  }

  get isLoggedIn(): boolean {
    return this.#authorization !== undefined;
  }

  /** Asks the node for the user's identity. */
  async loadIdentity(): Promise<void> {
    this.who.set(await this.get<Who>('who', { group: '' }));
  }

  #url(name: string, values: Values, address = this.#link.state.value.address): URL {
    const url = new URL(`api/${name}`, address);
    const all: Values = { group: this.#link.state.value.group, ...values };
    for (const [key, value] of Object.entries(all)) {
      if (value !== '') url.searchParams.set(key, String(value));
    }
    return url;
  }

  async #fetch(url: URL, init: RequestInit): Promise<Response> {
    const headers = new Headers(init.headers);
    if (this.#authorization !== undefined) headers.set('Authorization', this.#authorization);
    const response = await fetch(url, { ...init, headers }).catch(() => {
      throw new ApiError(`${url.host} is not responding`);
    });
    if (response.ok) return response;
    const { error } = (await response.json().catch(() => ({}))) as { error?: string };
    throw new ApiError(error ?? `${url.host} returned HTTP ${response.status}`);
  }
}
