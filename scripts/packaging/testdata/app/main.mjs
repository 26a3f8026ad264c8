import * as library from 'bellwether';
import * as client from 'bellwether/client';
import * as recipes from 'bellwether/recipes';
import { runScenario } from './scenario.cjs';

runScenario(library, client, recipes).then((result) => console.log(JSON.stringify(result)));
