import type { Application, ServicePlace, SimulatedService } from '../application.ts';
import { RegisterClients } from './register-clients.ts';
import { Register } from './register.ts';

/** A minimal application, which exercises only the consensus. */
export function registerApplication(
  createService: (place: ServicePlace) => SimulatedService = () => new Register(),
): Application {
  return {
    name: 'register',
    createService,
    createClients: (stage) => new RegisterClients(stage),
  };
}
