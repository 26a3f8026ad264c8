import type { Booking, Show } from './database.ts';

const escape = (text: string): string =>
  text.replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);

const showItem = ({ title, free }: Show): string => `<li>${escape(title)}: ${free} free</li>`;

const showOption = ({ id, title }: Show): string =>
  `<option value="${id}">${escape(title)}</option>`;

/** The progress of a paid booking's ticket. */
export interface Ticket {
  readonly state: 'being sent' | 'sent';
  readonly replica: string;
}

type BookingRow = Booking & { readonly ticket: Ticket | undefined };

interface Replica {
  readonly name: string;
  readonly isLeader: boolean;
}

function bookingItem({ id, name, title, seats, paid, ticket }: BookingRow): string {
  const state = paid ? '<b>paid</b>' : `<button value="${escape(id)}">Pay</button>`;
  const mail = ticket ? ` <small>ticket ${ticket.state} by ${escape(ticket.replica)}</small>` : '';
  return `<li>${escape(name)}: ${seats} for ${escape(title)} ${state}${mail}</li>`;
}

const replicaItem = ({ name, isLeader }: Replica): string =>
  `<li>${escape(name)}${isLeader ? ' <mark>leader of the database</mark>' : ''}</li>`;

/** The part of the page that is replaced after each change. */
export function renderLists(
  shows: readonly Show[],
  bookings: readonly BookingRow[],
  replicas: readonly Replica[],
): string {
  return `<h2>Shows</h2><ul>${shows.map(showItem).join('')}</ul>
<h2>Latest bookings</h2><p>An unpaid booking expires after two minutes.</p>
<ul>${bookings.map(bookingItem).join('')}</ul>
<h2>Replicas</h2><ul>${replicas.map(replicaItem).join('')}</ul>`;
}

/** Every request may be repeated, so the page sends it again if its replica fails. */
const SCRIPT = `
  const [form, output, main] = document.querySelectorAll('form, output, main');
  async function send(path, options) {
    for (;;) {
      try {
        const response = await fetch(path, { ...options, signal: AbortSignal.timeout(6000) });
        if (response.status !== 503) return await response.text();
      } catch {}
      await new Promise((resolve) => setTimeout(resolve, 200));
    }
  }
  async function post(path, value) {
    output.value = 'sending';
    const headers = { 'content-type': 'application/json' };
    const answer = JSON.parse(await send(path, { method: 'POST', headers, body: JSON.stringify(value) }));
    output.value = answer.outcome ?? answer.message;
    refresh();
  }
  let asked = 0;
  async function refresh() {
    const turn = ++asked;
    const html = await send('/lists');
    if (turn === asked && html !== main.shown) main.innerHTML = main.shown = html;
  }
  form.onsubmit = (event) => {
    event.preventDefault();
    const id = crypto.getRandomValues(new Uint32Array(4)).join('-');
    post('/bookings', { id, ...Object.fromEntries(new FormData(form)) });
  };
  main.onclick = ({ target }) => {
    if (target.matches('button')) post('/bookings/' + encodeURIComponent(target.value) + '/payment', {});
  };
  const changes = new EventSource('/changes');
  changes.onopen = changes.onmessage = refresh;`;

export function renderPage(shows: readonly Show[], dashboardUrl: string | undefined): string {
  const link = dashboardUrl ? `<a href="${escape(dashboardUrl)}">Dashboard</a>` : '';
  return `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>Tickets</title>
<style>
  body { font: 1rem/1.6 system-ui; max-width: 44rem; margin: 2rem auto; padding: 0 1rem }
  header { display: flex; justify-content: space-between; align-items: baseline }
  small { color: #555 }
  mark { padding: 0 0.4em; border-radius: 0.3em }
  form { display: flex; flex-wrap: wrap; gap: 1rem }
  [type=number] { width: 3rem }
</style>
<header><h1>Tickets</h1>${link}</header>
<form>
  <label>Show <select name="show">${shows.map(showOption).join('')}</select></label>
  <label>Name <input name="name" required maxlength="80"></label>
  <label>Seats <input name="seats" type="number" min="1" value="1" required></label>
  <button>Book</button>
</form>
<output></output>
<main></main>
<script>${SCRIPT}</script>
</html>`;
}
