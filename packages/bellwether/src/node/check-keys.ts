/* A problem with a node's keys or certificates, found by `serve --check` or at a renewal. */
import { X509Certificate } from 'node:crypto';
import {
  allowsUsage,
  certificatesIn,
  expiryNotices,
  isEveryInterface,
  isIssuedBy,
  isIssuedForNode,
  isSelfSigned,
  type KeyMaterial,
  pinsNodes,
  readRevocationList,
  refusalOfNames,
  startMsOf,
  subjectOf,
} from '@bellwether/basics';
import { KeyFileError, UnreadableKeyFile } from '../tls/key-file-error.ts';
import { type KeyFiles, type LoadedKeys, loadKeys } from '../tls/load-keys.ts';
import type { PortCheck } from '../tls/node-security.ts';
import type { PeerTlsConfig, TlsConfig } from '../tls/security-config.ts';
import { trialHandshake } from '../tls/trial-handshake.ts';
import type { NodeConfig } from './node-config.ts';

export interface KeyFinding {
  readonly severity: 'error' | 'warning';
  readonly file: string;
  readonly what: string;
  readonly advice: string;
}

/** Ports often share their files; each finding is returned once. */
export async function checkKeys(config: NodeConfig): Promise<readonly KeyFinding[]> {
  const { clients, peers, admin } = config.security ?? {};
  const found = [
    ...(peers === undefined ? [] : await checkUse(peers, config)),
    ...(clients === undefined ? [] : await checkUse(clients, config)),
    ...(admin === undefined ? [] : await checkUse(admin, config)),
  ];
  return [...new Map(found.map((one) => [`${one.file} ${one.what}`, one])).values()];
}

async function checkUse(use: PeerTlsConfig | TlsConfig, config: NodeConfig) {
  let keys: LoadedKeys;
  try {
    keys = loadKeys(use.files);
  } catch (error) {
    if (!(error instanceof KeyFileError)) throw error;
    return [unusableFile(error)];
  }
  return await checkLoaded(keys, use, config, hostForPeers(config));
}

/**
 * The rules of `serve --check` for a running node.
 *
 * @param members the current ones, which have this node's host if its configuration does not
 */
export function renewalCheck(config: NodeConfig, members = () => config.members): PortCheck {
  return async (keys, use) => {
    const host = hostForPeers(config) ?? hostAmong(members(), config.nodeId);
    return firstError(await checkLoaded(keys, use, config, host));
  };
}

/** @returns `file: fault: remedy` */
export function firstError(findings: readonly KeyFinding[]): string | undefined {
  const error = findings.find(({ severity }) => severity === 'error');
  return error && `${error.file}: ${error.what}: ${error.advice}`;
}

async function checkLoaded(
  keys: LoadedKeys,
  use: PeerTlsConfig | TlsConfig,
  config: NodeConfig,
  host: string | undefined,
) {
  const verifiesOthers = !('callers' in use) || use.callers !== 'none';
  const { material } = keys;
  const found = [
    ...checkExpiry(keys).filter(({ isList }) => verifiesOthers || !isList),
    ...(verifiesOthers ? checkLists(material, use.files) : []),
  ];
  // A handshake would only repeat these errors.
  if (material.cert === undefined || found.some(({ severity }) => severity === 'error'))
    return found;
  const own =
    'callers' in use ? checkServer(material, use) : checkPeer(material, use, config, host);
  const asksItself = use === config.security?.clients && config.client.port === undefined;
  return [
    ...found,
    ...(await own),
    ...(asksItself ? await checkAsOwnClient(material, config) : []),
  ];
}

/** Without a plaintext port, discovery and the dashboard query the nodes with the node's own keys. */
async function checkAsOwnClient(material: KeyMaterial, { security, discovery }: NodeConfig) {
  if (security?.clients === undefined) return [];
  const { files, ciphers, callers } = security.clients;
  const trial = await trialHandshake(material, { ciphers });
  if ('failure' in trial) return [];
  const refusal = trial.asServer ?? (callers === 'none' ? undefined : trial.asClient);
  if (refusal === undefined) return [];
  const [who, severity] = discovery
    ? ['discovery', 'error' as const]
    : ['the dashboard', 'warning' as const];
  return [finding(severity, files, `${who} cannot query the nodes, because ${refusal.reason}`)];
}

/** Only a warning if unreadable: configurations are often checked on a machine without the keys. */
function unusableFile(error: KeyFileError): KeyFinding {
  const { file, what, advice } = error;
  return { severity: error instanceof UnreadableKeyFile ? 'warning' : 'error', file, what, advice };
}

/** An expired CA in a trust store matters only if it is used, which the handshake shows. */
function checkExpiry({ certificates }: LoadedKeys) {
  const leaf = certificates.find(({ use }) => use === 'own');
  return certificates.flatMap((each) =>
    expiryNotices([each], 0, Date.now()).map(({ level, file, what, advice }) => {
      const isList = each.use === 'revocationList';
      const fails = level === 'error' && (isList || each === leaf);
      return { severity: fails ? 'error' : 'warning', file, what, advice, isList } as const;
    }),
  );
}

/**
 * Once there is any revocation list, OpenSSL requires a root above every CA, and a list from each
 * CA.
 */
function checkLists({ ca, crl }: KeyMaterial, files: KeyFiles): readonly KeyFinding[] {
  if (crl.length === 0) return [];
  const file = files.trustStore?.path ?? '';
  const trusted = ca.flatMap(certificatesIn);
  const issuers = crl.map((text) => readRevocationList(text).issuer);
  const faults = trusted.flatMap((each) => {
    const subject = subjectOf(each.raw);
    if (!isSelfSigned(each) && !trusted.some((other) => isIssuedBy(each, other))) {
      const what = `the trusted CA ${subject} is not a root, and its issuer is missing`;
      return { what, advice: 'with revocation lists, trust the root too and add its list' };
    }
    if (issuers.includes(subject)) return [];
    const what = `there is no revocation list of ${subject}, so its certificates are refused`;
    return { what, advice: 'add its list to tls.revocationLists' };
  });
  const hasUsableRoot = trusted.some(
    (each) => isSelfSigned(each) && issuers.includes(subjectOf(each.raw)),
  );
  return faults.map((fault) => ({ severity: hasUsableRoot ? 'warning' : 'error', file, ...fault }));
}

const ownFile = ({ certificates, keyStore }: KeyFiles): string =>
  (certificates ?? keyStore)?.path ?? '';

/** @param reason `fault: remedy` */
function finding(severity: KeyFinding['severity'], files: KeyFiles, reason: string): KeyFinding {
  const [what = '', ...advice] = reason.split(': ');
  return { severity, file: ownFile(files), what, advice: advice.join(': ') || 'replace the file' };
}

/** Clients have their own trust stores, so only what fails with any trust store is an error. */
async function checkServer(material: KeyMaterial, { files, ciphers }: TlsConfig) {
  const own = new X509Certificate(material.cert ?? '');
  const trial = await trialHandshake(material, { ciphers });
  const reasons = [
    'failure' in trial && noHandshake(trial.failure),
    !allowsUsage(own, 'serverAuth') &&
      "this node's certificate is not for servers: its extendedKeyUsage must name serverAuth",
    startMsOf(own) > Date.now() &&
      "this node's certificate is not valid yet: compare the clocks of both machines",
  ];
  const errors = reasons.flatMap((each) => (each === false ? [] : finding('error', files, each)));
  // TLS 1.3 cipher names begin with TLS_. A list of only those disables TLS 1.2 on purpose.
  const namesOlderCiphers = ciphers?.split(':').some((name) => !name.startsWith('TLS_')) ?? false;
  if (errors.length > 0 || !namesOlderCiphers) return errors;
  const older = await trialHandshake(material, { ciphers, maxVersion: 'TLSv1.2' });
  return 'failure' in older ? [finding('warning', files, NO_OLDER_CIPHER)] : [];
}

const NO_OLDER_CIPHER =
  'none of the TLS 1.2 ciphers fits this key, so clients without TLS 1.3 cannot connect: ' +
  'list ECDHE-ECDSA ciphers for an elliptic key, and ECDHE-RSA ciphers for an RSA key';

const noHandshake = (failure: string): string =>
  `no TLS handshake succeeds with this key and these ciphers: ${failure}`;

/** Assumes that the other nodes have the same trust store and settings. */
async function checkPeer(
  material: KeyMaterial,
  peers: PeerTlsConfig,
  config: NodeConfig,
  host: string | undefined,
) {
  const { files, ciphers, checkNames } = peers;
  const own = new X509Certificate(material.cert ?? '');
  const trial = await trialHandshake(material, { ciphers });
  if ('failure' in trial) return [finding('error', files, noHandshake(trial.failure))];
  const refusal = trial.asServer ?? trial.asClient;
  const mayBePinned =
    refusal?.isUnknownAuthority === true && pinsNodes(own, material.ca.flatMap(certificatesIn));
  const otherName = checkNames && host && refusalOfNames(own, [host], 'this node');
  return [
    ...(refusal ? [finding(mayBePinned ? 'warning' : 'error', files, refusal.reason)] : []),
    ...(otherName ? [finding('error', files, otherName)] : []),
    ...(letsClientsPass(own, peers, config) ? [finding('warning', files, CLIENTS_PASS)] : []),
  ];
}

/** undefined if the configuration does not say by which name the peers know this node. */
function hostForPeers({ members, nodeId, discovery }: NodeConfig): string | undefined {
  return discovery === undefined ? hostAmong(members, nodeId) : undefined;
}

function hostAmong(members: NodeConfig['members'], nodeId: number): string | undefined {
  if (members.length < 2) return undefined;
  const host = members.find(({ id }) => id === nodeId)?.host;
  return isEveryInterface(host) ? undefined : host;
}

const CLIENTS_PASS =
  "names are not checked and clients have the nodes' trust store, so a client certificate that allows " +
  'serverAuth passes as a peer: list the names of the nodes in tls.peerNames (ssl.quorum.peerNames)';

function letsClientsPass(own: X509Certificate, peers: PeerTlsConfig, config: NodeConfig): boolean {
  if (peers.checkNames || peers.peerNames !== undefined || isIssuedForNode(own)) return false;
  const { files, callers = 'none' } = config.security?.clients ?? {};
  return callers !== 'none' && files?.trustStore?.path === peers.files.trustStore?.path;
}
