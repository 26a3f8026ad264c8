import type { NodeStatus } from '@bellwether/cluster';
import type { ZnodeView } from '@bellwether/coordination';
import { expect, it } from 'vitest';
import { consensusMemberOf, serverLine } from '../../src/node/members/member-note.ts';
import type { MemberConfig } from '../../src/node/node-config.ts';
import { asClientsSee } from '../../src/zookeeper/members/configuration-view.ts';

const member = (id: number, host: string): MemberConfig => {
  return { id, host, port: 2888, role: 'voter', clientPort: 2181 };
};

/** The line that clients read on a node whose status has member 1 as moved away from `old`. */
function listed(inTree: MemberConfig, configured: readonly MemberConfig[]): string {
  const members = { members: [consensusMemberOf(member(1, 'old'))] };
  const status = { members, moved: [1] } as unknown as NodeStatus;
  const znode = { data: Buffer.from(serverLine(inTree)) } as unknown as ZnodeView;
  const node = { status, settings: { members: configured } };
  return Buffer.from(asClientsSee('/zookeeper/config', znode, node).data ?? []).toString();
}

it('lists a moved member at its configured address', () => {
  expect(listed(member(1, 'old'), [member(1, 'new')])).toBe(
    'server.1=new:2888:2888:participant;0.0.0.0:2181',
  );
});

it('gives clients no address of a moved member that is not configured', () => {
  expect(listed(member(1, 'old'), [])).toBe('server.1=old:2888:2888:participant');
});

it('keeps an address that was recorded after the last status', () => {
  expect(listed(member(1, 'recorded'), [])).toBe(serverLine(member(1, 'recorded')));
});
