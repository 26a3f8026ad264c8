import type { Application } from '../application.ts';
import { registerApplication } from '../services/register-application.ts';

/** The register, on disks that are damaged and wiped on any number of nodes. */
export function disastersApplication(): Application {
  return { ...registerApplication(), name: 'disasters', hasDisasters: true };
}
