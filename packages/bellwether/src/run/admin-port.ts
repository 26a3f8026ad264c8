/* The port of `--admin`: the application's probes, metrics and dashboard, and the probe `active`. */
import { createHash, timingSafeEqual } from 'node:crypto';
import { createServer, type Server } from 'node:http';
import type { DashboardOptions } from '../app/index.ts';
import { send, TEXT } from '../node/http/bodies.ts';
import { isLocal } from '../node/http/origin-rule.ts';
import type { Balancers } from './balancers.ts';
import type { RunApp } from './shared-state.ts';

const CONNECTIONS_MAX = 64;

/** @param current undefined until the replica has joined its cluster */
export function createAdminPort(
  current: () => { readonly app: RunApp; readonly isActive: boolean } | undefined,
  balancers: Balancers,
): Server {
  const server = createServer((request, response) => {
    const replica = current();
    const path = request.url!.replace(/\?.*/, '');
    const answer = (isYes: boolean, text: string): void =>
      send(response, isYes ? 200 : 503, TEXT, `${isYes ? 'yes' : 'no'}: ${text}\n`);
    if (path === '/serving' || path === '/ready') balancers.onProbe(request.socket.remoteAddress);
    if (replica === undefined) answer(path === '/live', 'this replica is waiting for its cluster');
    else if (path === '/') response.writeHead(302, { Location: 'dashboard/' }).end();
    else if (path !== '/active') replica.app.handler(request, response);
    else answer(replica.isActive, `the program is ${replica.isActive ? '' : 'not '}ready here`);
  });
  server.maxConnections = CONNECTIONS_MAX;
  return server;
}

/** With a password, any user name has access. Without, only this machine has. */
export function dashboardAccess(password: string | undefined): DashboardOptions {
  if (!password) return { authorize: isLocal };
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return {
    authorize({ headers }, response) {
      const login = Buffer.from(headers.authorization?.replace(/^basic /i, '') ?? '', 'base64');
      const isRight = timingSafeEqual(
        digest(String(login).replace(/^[^:]*:/, '')),
        digest(password),
      );
      if (!isRight) response.setHeader('WWW-Authenticate', 'Basic realm="bellwether"');
      return isRight;
    },
  };
}
