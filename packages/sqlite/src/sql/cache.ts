import { SQL_LIMITS } from '../limits.ts';

/** Values by SQL text. A full cache starts again, which costs less than tracking every use. */
export class SqlCache<T> {
  readonly #values = new Map<string, T>();
  readonly #create: (sql: string) => T;
  readonly #onDiscard: ((value: T) => void) | undefined;
  #chars = 0;

  constructor(create: (sql: string) => T, onDiscard?: (value: T) => void) {
    this.#create = create;
    this.#onDiscard = onDiscard;
  }

  get(sql: string): T {
    return this.#values.get(sql) ?? this.#add(sql);
  }

  clear(): void {
    for (const value of this.#values.values()) this.#onDiscard?.(value);
    this.#values.clear();
    this.#chars = 0;
  }

  #add(sql: string): T {
    const value = this.#create(sql);
    const isFull =
      this.#values.size >= SQL_LIMITS.cachedStatementsMax ||
      this.#chars + sql.length > SQL_LIMITS.cachedCharsMax;
    if (isFull) this.clear();
    this.#values.set(sql, value);
    this.#chars += sql.length;
    return value;
  }
}
