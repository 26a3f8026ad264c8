import { randomUUID } from 'node:crypto';
import type { Booking, Show } from './database.ts';

const escape = (text: string): string =>
  text.replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);

const showItem = ({ title, free }: Show): string => `<li>${escape(title)}: ${free} free</li>`;

const showOption = ({ id, title }: Show): string =>
  `<option value="${id}">${escape(title)}</option>`;

const bookingItem = ({ name, title, seats, bookedAt }: Booking): string =>
  `<li>${escape(name)}: ${seats} for ${escape(title)} (${bookedAt} UTC)</li>`;

/** The part of the page that is replaced after each change. */
export function renderLists(shows: readonly Show[], bookings: readonly Booking[]): string {
  return `<h2>Shows</h2><ul>${shows.map(showItem).join('')}</ul>
<h2>Latest bookings</h2><ul>${bookings.map(bookingItem).join('')}</ul>`;
}

export function renderPage(shows: readonly Show[], bookings: readonly Booking[]): string {
  return `<!doctype html>
<html lang="en">
<meta name="viewport" content="width=device-width">
<title>Tickets</title>
<h1>Tickets</h1>
<form method="post" action="/bookings">
  <input type="hidden" name="id" value="${randomUUID()}">
  <label>Show <select name="show">${shows.map(showOption).join('')}</select></label>
  <label>Name <input name="name" required maxlength="80"></label>
  <label>Seats <input name="seats" type="number" min="1" value="1" required></label>
  <button>Book</button>
</form>
<main>${renderLists(shows, bookings)}</main>
<script>
  const changes = new EventSource('/changes');
  changes.onopen = changes.onmessage = async () => {
    const response = await fetch('/lists');
    if (response.ok) document.querySelector('main').innerHTML = await response.text();
  };
</script>
</html>`;
}
