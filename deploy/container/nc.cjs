#!/usr/bin/env node
// The part of netcat that health checks use: `echo ruok | nc HOST PORT` and `nc -z HOST PORT`.
'use strict';

const { connect } = require('node:net');
const { parseArgs } = require('node:util');

const USAGE = 'usage: nc [-46Nnvz] [-q SECONDS] [-w SECONDS] HOST PORT';

function fail(message, code) {
  process.stderr.write(`nc: ${message}\n`);
  process.exit(code);
}

function readArguments() {
  const options = {};
  for (const short of '46Nnvz') options[short] = { short, type: 'boolean' };
  for (const short of 'qw') options[short] = { short, type: 'string' };
  try {
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    const [host, port] = [positionals[0], Number(positionals[1])];
    const isPort = Number.isInteger(port) && port > 0 && port < 65_536;
    if (positionals.length === 2 && isPort) return { flags: values, host, port };
  } catch {
    // An unknown option gets the usage too.
  }
  return fail(USAGE, 2);
}

const { flags, host, port } = readArguments();
const socket = connect({ host, port, family: flags[4] ? 4 : flags[6] ? 6 : 0 });
socket.setTimeout(Number(flags.w) > 0 ? flags.w * 1_000 : 0, () => {
  if (socket.connecting) fail(`connect to ${host} port ${port} timed out`, 1);
  socket.destroy();
});
socket.on('error', ({ code }) => fail(`connection to ${host} port ${port} failed: ${code}`, 1));
socket.on('close', () => process.stdin.destroy());
socket.on('connect', () => {
  if (flags.v) process.stderr.write(`Connection to ${host} ${port} port [tcp/*] succeeded!\n`);
  if (flags.z) return void socket.destroy();
  // The server closes the connection after its answer, so -q only has to end the input.
  process.stdin.pipe(socket, { end: flags.N === true || flags.q !== undefined });
  socket.pipe(process.stdout);
});
