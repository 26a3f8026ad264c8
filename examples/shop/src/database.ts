import type { App } from 'bellwether';
import { openDatabase, type Transaction } from 'bellwether/sqlite';

export interface Show {
  readonly id: number;
  readonly title: string;
  readonly free: number;
}

export interface Booking {
  readonly id: string;
  readonly name: string;
  readonly title: string;
  readonly seats: number;
  readonly paid: 0 | 1;
}

/** `id` comes from the client, so that it can repeat a request whose reply was lost. */
export interface Order {
  readonly id: string;
  readonly show: number;
  readonly name: string;
  readonly seats: number;
}

const migrations = [
  `CREATE TABLE shows (id INTEGER PRIMARY KEY, title TEXT NOT NULL, free INTEGER NOT NULL);
   INSERT INTO shows (title, free) VALUES ('Hamlet', 100), ('The Tempest', 20);`,
  `CREATE TABLE bookings (
     id TEXT NOT NULL UNIQUE,
     show INTEGER NOT NULL REFERENCES shows,
     name TEXT NOT NULL,
     seats INTEGER NOT NULL CHECK (seats > 0),
     paid INTEGER NOT NULL DEFAULT 0,
     expires INTEGER NOT NULL DEFAULT (unixepoch() + 120)
   );
   CREATE TRIGGER free_seats AFTER DELETE ON bookings BEGIN
     UPDATE shows SET free = free + old.seats WHERE id = old.show;
   END;`,
];

/** Runs on every replica, with no other write between its read and its writes. */
function book(tx: Transaction, { id, show, name, seats }: Order) {
  if (tx.get('SELECT 1 FROM bookings WHERE id = ?', id)) return 'booked';
  const found = tx.get<Pick<Show, 'free'>>('SELECT free FROM shows WHERE id = ?', show);
  if (found === undefined) return 'no such show';
  if (found.free < seats) return 'not enough seats';
  tx.run('UPDATE shows SET free = free - ? WHERE id = ?', seats, show);
  tx.run('INSERT INTO bookings (id, show, name, seats) VALUES (?, ?, ?, ?)', id, show, name, seats);
  return 'booked';
}

export function openShop(app: App) {
  return openDatabase({
    app,
    name: 'shop',
    migrations,
    transactions: { book },
    requestTimeoutMs: 10_000,
  });
}
