import { EXIT_DONE } from '../../common/exit-codes.ts';
import { textTable } from '../../common/text/text-table.ts';
import type { ServiceRow, ServicesReport } from '../../zookeeper/recipes/services.ts';
import { counted } from '../backup/restore-text.ts';
import { nameForTerminal } from '../keys/text.ts';
import { ageText, readPages, type RecipeOptions, whereText } from './pages.ts';

/** @throws UserError */
export async function showServices(path: string, options: RecipeOptions): Promise<number> {
  const { pages, ...report } = await readPages<ServicesReport>('services', path, options);
  const services = pages.flatMap((page) => page.services);
  const text = options.json
    ? JSON.stringify({ ...report, services }, undefined, 2)
    : services.map((service) => textOf(service, report.atMs)).join('\n\n');
  process.stdout.write(`${text || `No service is registered${whereText(path)}.`}\n`);
  return EXIT_DONE;
}

function textOf({ path, instances, unlisted }: ServiceRow, nowMs: number): string {
  const rows = instances.map((instance) => [
    nameForTerminal(instance.id),
    nameForTerminal(instance.endpoint),
    instance.enabled ? 'enabled' : 'disabled',
    ageText(instance.registeredMs, nowMs),
    instance.session?.name ?? 'none (static)',
  ]);
  const header = ['INSTANCE', 'ADDRESS', 'STATE', 'REGISTERED', 'SESSION'];
  return [
    `${nameForTerminal(path)} (${counted(instances.length, 'instance')})`,
    ...(rows.length === 0 ? [] : textTable([header, ...rows])),
    ...(unlisted > 0 ? [`and ${counted(unlisted, 'more znode')}`] : []),
  ].join('\n  ');
}
