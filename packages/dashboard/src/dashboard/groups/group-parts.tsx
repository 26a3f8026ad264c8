import { Button, Tag, type Tone } from '../../ui/index.ts';
import type { GroupRow, GroupsPage } from '../link/messages.ts';
import { useNaming } from '../naming.ts';

export const TONES: Readonly<Record<GroupRow['state'], Tone>> = {
  down: 'bad',
  degraded: 'warn',
  unknown: 'plain',
  healthy: 'good',
};

export function GroupState({ group }: { readonly group: GroupRow }) {
  const { state, isMoving, kind, members } = group;
  if (kind !== undefined && members.length === 0) return <Tag tone="warn">not open</Tag>;
  return <Tag tone={TONES[state]}>{isMoving ? `${state}, moving` : state}</Tag>;
}

export function Members({ group }: { readonly group: GroupRow }) {
  const { short, name } = useNaming();
  return (
    <span class="row">
      {group.members.map((member) => {
        const [tone, note] = conditionOf(member, group.leader);
        return (
          <span key={member.node} title={member.reason ?? undefined}>
            <Tag tone={tone}>
              {note === '' ? short(member.node) : `${name(member.node)} ${note}`}
            </Tag>
          </span>
        );
      })}
    </span>
  );
}

function conditionOf(member: GroupRow['members'][number], leader: number | null): [Tone, string] {
  if (member.state === 'silent') return ['bad', 'down'];
  if (member.state === 'waiting') return ['warn', 'waiting'];
  if ((member.behind ?? 0) > 0) return ['warn', 'behind'];
  if (member.node === leader) return ['accent', ''];
  return ['plain', member.role === 'learner' ? 'learner' : ''];
}

export interface GroupListProps {
  readonly page: GroupsPage;
  readonly moveTo: (position: { readonly offset: number }) => void;
}

export function Paging({ page: { matching, offset, pageSize, groups }, moveTo }: GroupListProps) {
  const end = offset + groups.length;
  if (matching <= pageSize) return null;
  return (
    <div class="row">
      {offset > 0 && (
        <Button onClick={() => moveTo({ offset: Math.max(0, offset - pageSize) })}>
          Previous page
        </Button>
      )}
      {end < matching && <Button onClick={() => moveTo({ offset: end })}>Next page</Button>}
    </div>
  );
}
