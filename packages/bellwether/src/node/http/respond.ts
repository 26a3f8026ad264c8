import type { ServerResponse } from 'node:http';
import { type Logger, onReportFailed } from '../../common/log/logger.ts';

export const TEXT = 'text/plain;charset=utf-8';

/** Runs `respond`, which builds a report and sends it. Answers 500 if it throws. */
export function guardReport(response: ServerResponse, log: Logger, respond: () => void): void {
  try {
    respond();
  } catch (error) {
    send(response, 500, TEXT, onReportFailed(log, error));
  }
}

export function sendJson(response: ServerResponse, status: number, body: object): void {
  send(response, status, 'application/json', `${JSON.stringify(body, undefined, 2)}\n`);
}

export function send(response: ServerResponse, status: number, type: string, text: string): void {
  response.writeHead(status, {
    'Content-Type': type,
    'Content-Length': Buffer.byteLength(text),
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
  });
  response.end(text);
}
