import * as library from 'bellwether';
import * as client from 'bellwether/client';
import * as recipes from 'bellwether/recipes';
import { runScenario } from '../../../scenario.cjs';

export async function POST() {
  return Response.json(await runScenario(library, client, recipes));
}
